package table

import (
	"errors"

	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
)

func init() {
	connector.RegisterFormat(connector.FormatSpec{
		Name: "parquet", Description: "Parquet files, for the connector `filesystem` only.",
		Options: connector.IgnoredBecause("Weir has its own Parquet reader and writer, without Hadoop's settings", "*"),
		New: func(*connector.Table, *connector.Options) (*formats.Format, error) {
			return &formats.Format{Name: "parquet", Decoder: func(formats.Schema) (formats.Decoder, error) {
				return nil, errors.New("the format 'parquet' is only for files")
			}}, nil
		},
	})
}
