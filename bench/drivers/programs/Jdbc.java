import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Scanner;

final class Jdbc {
  public static void main(String[] args) {
    var pool = new HikariDataSource(new HikariConfig(args[0]));
    var input = new Scanner(System.in);
    while (input.hasNextLine()) {
      var request = input.nextLine().split("\t");
      new Thread(() -> answer(pool, request[0], request[1].equals("new"), request[2])).start();
    }
    System.exit(0);
  }

  static void answer(HikariDataSource pool, String number, boolean isNew, String sql) {
    try (var connection = isNew ? DriverManager.getConnection(pool.getJdbcUrl()) : pool.getConnection();
        var statement = connection.prepareStatement(sql.replace("$1", "?"))) {
      statement.setString(1, number);
      var count = 0;
      for (var rows = statement.executeQuery(); rows.next(); ) count++;
      System.out.println(number + "\t" + count);
    } catch (SQLException error) {
      System.out.println(number + "\t" + error.toString().replace('\n', ' '));
    }
  }
}
