require "active_record"
require "yaml"

SETTINGS = YAML.load_file(ARGV[0]).fetch("production")
POOL = ActiveRecord::Base.establish_connection(SETTINGS)
$stdout.sync = true

# A second pool, which is emptied after each statement.
class Unpooled < ActiveRecord::Base
  establish_connection(SETTINGS)
end

def execute(is_new, sql, value)
  pool = is_new ? Unpooled.connection_pool : POOL
  pool.with_connection do |connection|
    connection.exec_query(sql.sub("$1", connection.quote(value))).length
  end
ensure
  pool.disconnect! if is_new
end

$stdin.each_line do |line|
  Thread.new(*line.split("\t")) do |number, connection, sql|
    $stdout.write("#{number}\t#{execute(connection == "new", sql, number)}\n")
  rescue ActiveRecord::ActiveRecordError, PG::Error => error
    $stdout.write("#{number}\t#{error.message.inspect}\n")
  end
end
