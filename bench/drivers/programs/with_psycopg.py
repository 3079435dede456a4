import queue
import runpy
import sys
import threading

import psycopg

settings = runpy.run_path(sys.argv[1])
idle = queue.SimpleQueue()


def connect():
    return psycopg.connect(settings["CONNINFO"], autocommit=True, **settings["KWARGS"])


def execute(is_new, sql, value):
    try:
        connection = connect() if is_new else idle.get_nowait()
    except queue.Empty:
        connection = connect()
    try:
        return len(connection.execute(sql.replace("$1", "%s"), [value]).fetchall())
    finally:
        if is_new or connection.broken:
            connection.close()
        else:
            idle.put(connection)


def answer(number, connection, sql):
    try:
        result = execute(connection == "new", sql, number)
    except psycopg.Error as error:
        result = repr(error)
    sys.stdout.write(f"{number}\t{result}\n")


for line in sys.stdin:
    threading.Thread(target=answer, args=line.split("\t"), daemon=True).start()
