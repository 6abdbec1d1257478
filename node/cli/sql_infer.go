//go:build !weir_lean || weir_sql

package cli

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/sql/infer"
)

func sqlInferCommand() *cobra.Command {
	var topic, brokers, name string
	var given []string
	var records int
	c := &cobra.Command{
		Use: "infer [PATH]", Short: "Sample files or a Kafka topic, and print a CREATE TABLE",
		Long: "Guess a table's columns and format from its data. PATH is a file, a directory or a URL, with JSON, CSV, Parquet\n" +
			"or Avro. Of a topic, the newest messages are sampled as JSON. It needs no cluster, and creates nothing.",
		RunE: func(c *cobra.Command, args []string) error {
			options := map[string]string{"connector": "kafka", "topic": topic, "properties.bootstrap.servers": brokers}
			switch {
			case records < 1:
				return usageError{errors.New("--records must be at least 1")}
			case len(args) == 1 && topic == "" && brokers == "":
				options = map[string]string{"connector": "filesystem", "path": args[0]}
				stem, _, _ := strings.Cut(path.Base(args[0]), ".")
				name = cmp.Or(name, stem, "files")
			case len(args) > 0 || topic == "" || brokers == "":
				return usageError{errors.New("give either one PATH, or --topic and --brokers")}
			}
			for _, option := range given {
				key, value, ok := strings.Cut(option, "=")
				if !ok {
					return usageError{errors.New("--option takes KEY=VALUE")}
				}
				options[key] = value
			}
			statement, err := infer.Statement(c.Context(), cmp.Or(name, topic), options, records)
			fmt.Fprint(c.OutOrStdout(), statement)
			return err
		},
	}
	c.Flags().StringVar(&topic, "topic", "", "the Kafka topic to sample")
	c.Flags().StringVar(&brokers, "brokers", "", "its bootstrap brokers, HOST:PORT[,…]")
	c.Flags().StringVar(&name, "name", "", "name of the table (default: that of the file or topic)")
	c.Flags().StringArrayVar(&given, "option", nil, "an option of the table, as KEY=VALUE, such as csv.header=false; may be repeated")
	c.Flags().IntVar(&records, "records", 10_000, "how many records to sample")
	return c
}
