// Command libpq reads the tables of tables.sql with lib/pq, and prints what it gets. The argument is the port.
package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/lib/pq"
)

func main() {
	db, err := sql.Open("postgres", "postgres://weir@127.0.0.1:"+os.Args[1]+"/postgres?sslmode=disable")
	if err != nil {
		log.Fatal(err)
	}
	tx, err := db.BeginTx(context.Background(), &sql.TxOptions{Isolation: sql.LevelRepeatableRead, ReadOnly: true})
	if err != nil {
		log.Fatal(err)
	}
	var sum, price string
	var blob []byte
	var instant time.Time
	err = errors.Join(
		tx.QueryRow("SELECT SUM(value) FROM totals WHERE k = ANY($1)", pq.Array([]int64{0, 2, 7})).Scan(&sum),
		tx.QueryRow(`SELECT price, blob_, instant FROM "Kinds" WHERE name = ANY($1) AND instant > $2`,
			pq.Array([]string{"it's", `a,"b`}), time.UnixMilli(1772704800000)).Scan(&price, &blob, &instant),
		tx.Commit(),
	)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(sum, price, blob, instant.UnixMilli())
}
