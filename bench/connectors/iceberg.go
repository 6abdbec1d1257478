package main

import (
	"errors"
	"os"

	"github.com/parquet-go/parquet-go"

	"github.com/weirstream/weir/connectors/iceberg"
)

// measureIceberg compares a table in a Hadoop catalog, with its commits and statistics, with one bare Parquet file.
func measureIceberg(dir string) {
	all, name := events(), dir+"/iceberg.parquet"
	table := func(name string) iceberg.Table {
		return iceberg.Table{Catalog: iceberg.Catalog{Warehouse: dir}, Database: "bench", Name: name}
	}
	with := func(what string, c iceberg.SinkConfig) way {
		c.Table, c.Create = table(what), true
		return way{"Weir, " + what, writing(iceberg.Sink[event](c), all).run}
	}
	compare("Iceberg write", len(all), way{"parquet-go", func() int64 {
		f := must(os.Create(name))
		w := parquet.NewGenericWriter[event](f, parquet.Compression(&parquet.Zstd))
		must(w.Write(all))
		check(errors.Join(w.Close(), f.Sync(), f.Close()))
		return 0
	}}, with("append", iceberg.SinkConfig{}), with("16 partitions", iceberg.SinkConfig{Partitioning: []string{"channel"}}),
		with("upsert", iceberg.SinkConfig{Upsert: true, Key: []string{"id"}}))
	with("read", iceberg.SinkConfig{}).run()
	compare("Iceberg read", len(all), bareParquet(name), reading(iceberg.Source[event](iceberg.SourceConfig{Table: table("read")})))
}
