// The benchmark appends poolConfig, as quorate uri prints it.
package main

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v4"
	"github.com/jackc/pgx/v4/pgxpool"
	"golang.org/x/sys/unix"
)

var ctx = context.Background()

func execute(pool *pgxpool.Pool, isNew bool, sql, value string) (int64, error) {
	exec := pool.Exec
	if isNew {
		conn, err := pgx.ConnectConfig(ctx, pool.Config().ConnConfig)
		if err != nil {
			return 0, err
		}
		defer conn.Close(ctx)
		exec = conn.Exec
	}
	tag, err := exec(ctx, sql, value)
	return tag.RowsAffected(), err
}

func main() {
	config, err := poolConfig()
	if err != nil {
		panic(err)
	}
	pool, err := pgxpool.ConnectConfig(ctx, config)
	if err != nil {
		panic(err)
	}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		request := strings.Split(input.Text(), "\t")
		go func() {
			if rows, err := execute(pool, request[1] == "new", request[2], request[0]); err != nil {
				fmt.Printf("%s\t%q\n", request[0], err)
			} else {
				fmt.Printf("%s\t%d\n", request[0], rows)
			}
		}()
	}
}
