import asyncio
import runpy
import sys

import asyncpg

connect = runpy.run_path(sys.argv[1])["connect"]


async def fetch_on_new_connection(sql, value):
    connection = await connect()
    try:
        return await connection.fetch(sql, value)
    finally:
        connection.terminate()


async def answer(pool, number, connection, sql):
    fetch = fetch_on_new_connection if connection == "new" else pool.fetch
    try:
        result = len(await fetch(sql, number))
    except Exception as error:
        result = repr(error)
    print(f"{number}\t{result}")


async def main():
    pool = await asyncpg.create_pool(connect=connect)
    tasks = []
    while line := await asyncio.to_thread(sys.stdin.readline):
        tasks.append(asyncio.create_task(answer(pool, *line.split("\t"))))


asyncio.run(main())
