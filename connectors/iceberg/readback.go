package iceberg

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// ReadTables is for package pipeline. It reads back what WriteTables has written to a catalog.
func ReadTables(c Catalog) replica.TargetReader { return targetReader{c} }

type targetReader struct{ catalog Catalog }

func (r targetReader) with(ctx context.Context, name replica.Name, use func(t *table, fields []field) error) error {
	return r.catalog.do("table "+name.String(), func(b backend) error {
		t, err := b.load(ctx, name.Database, name.Table)
		if errors.Is(err, ErrNotExist) {
			return fmt.Errorf("%w: %w", fs.ErrNotExist, err)
		} else if err != nil {
			return err
		}
		return use(t, t.schema(t.CurrentSchema).Fields)
	})
}

// keeps reports whether a field gives back every value of a type as it was.
func keeps(f *field, t types.Type) bool {
	if t.Kind == types.Array && f.Type.kind == listKind {
		return keeps(&f.Type.children[0], *t.Elem)
	}
	return holds(f, t) && (!t.IsTimestamp() && t.Kind != types.Time || t.Precision <= f.sql().Precision)
}

func (r targetReader) Uncompared(ctx context.Context, source *replica.Table, name replica.Name) (names []string, err error) {
	err = r.with(ctx, name, func(_ *table, fields []field) error {
		for _, c := range source.Columns {
			at := slices.IndexFunc(fields, func(f field) bool { return f.Name == c.Name })
			if at < 0 || !keeps(&fields[at], c.Type) {
				names = append(names, c.Name)
			} else if _, err := converterOf(fields[at].sql(), exactly(c.Type), false); err != nil {
				names = append(names, c.Name)
			}
		}
		return nil
	})
	return names, err
}

// exactly returns a type with the form of t, to which a conversion does not round.
func exactly(t types.Type) types.Type {
	switch t.Kind {
	case types.Time:
		t.Precision = primitives["time"].Precision
	case types.Array:
		t.Elem = new(exactly(*t.Elem))
	}
	return t
}

func (r targetReader) ReadTarget(ctx context.Context, source *replica.Table, name replica.Name, each func(*column.Batch) error) error {
	columns := make([]types.Field, len(source.Columns))
	for i, c := range source.Columns {
		columns[i] = types.Field{Name: c.Name, Type: exactly(c.Type)}
	}
	return r.with(ctx, name, func(t *table, fields []field) error {
		fields, err := project(fields, columns, false)
		if err != nil || t.head(mainBranch) == nil {
			return err
		}
		conversion, err := conversionOf(fields, columns, false, false)
		if err != nil {
			return err
		}
		files, _, err := t.liveFiles(t.head(mainBranch))
		scan := keyScan{table: t, key: fields}
		defer scan.deletes.close()
		for i := 0; i < len(files) && err == nil; i++ {
			if files[i].Content != dataContent {
				continue
			}
			err = scan.each(ctx, files[i], func(stored *column.Batch, _ int64) error {
				b, err := conversion.apply(stored)
				if err != nil || b.RowCount() == 0 {
					return err
				}
				return each(&b)
			})
		}
		return err
	})
}
