package ast

import "github.com/weirstream/weir/sql/types"

// Statement is one statement of a script.
type Statement interface {
	Node
	statement()
}

// Option is 'key' = 'value'.
type Option struct {
	At
	Key, Value string
}

type (
	// QueryStatement is a query that stands alone.
	QueryStatement struct {
		At
		Query *Query
	}

	// Insert is INSERT INTO|OVERWRITE t [PARTITION (…)] [(columns)] query.
	Insert struct {
		At
		Table     Name
		Hints     []Hint
		Overwrite bool
		Partition []Option // static partitions: key is the column; Value is the literal's text
		Columns   []Name
		Query     *Query
		// OnConflict is that of ON CONFLICT DO: "DEDUPLICATE", "NOTHING", "ERROR" or empty.
		OnConflict string
	}

	// StatementSet is EXECUTE STATEMENT SET BEGIN … END, or BEGIN STATEMENT SET; … END;.
	StatementSet struct {
		At
		Inserts []*Insert
	}

	// CreateTable is CREATE [TEMPORARY] TABLE.
	CreateTable struct {
		At
		Temporary, IfNotExists, OrReplace bool
		Name                              Name
		Columns                           []ColumnDef
		Watermark                         *WatermarkDef
		PrimaryKey                        *KeyDef
		Comment                           string
		Distribution                      *Distribution
		PartitionedBy                     []string
		Options                           []Option
		Like                              *TableLike
		As                                *Query
	}

	// CreateView is CREATE [TEMPORARY] VIEW. Text is the query as it was written.
	CreateView struct {
		At
		Temporary, IfNotExists, OrReplace bool
		Name                              Name
		Columns                           []string
		// ColumnComments are those of Columns, by name; nil for none.
		ColumnComments map[string]string
		Comment        string
		Query          *Query
		Text           string
	}

	// CreateCatalog, CreateDatabase and CreateFunction make what they name.
	CreateCatalog struct {
		At
		Name        string
		IfNotExists bool
		Comment     string
		Options     []Option
	}
	CreateDatabase struct {
		At
		Name        Name
		IfNotExists bool
		Comment     string
		Options     []Option
	}
	CreateFunction struct {
		At
		Temporary, System, IfNotExists bool
		// OrReplace counts only for LanguageSQL.
		OrReplace       bool
		Name            Name
		Class, Language string
		Jars            []string
		Options         []Option
	}

	// AlterTable is ALTER TABLE t action. Exactly one of the actions is set.
	AlterTable struct {
		At
		Name     Name
		IfExists bool
		RenameTo *Name
		Set      []Option
		Reset    []string
		Add      []ColumnDef
		Modify   []ColumnDef
		// RenameColumn is from, to.
		RenameColumn []string
		DropColumns  []string
		DropKey      bool
		// DropKeyName is the name after DROP CONSTRAINT.
		DropKeyName   string
		DropWatermark bool
		AddKey        *KeyDef
		Watermark     *WatermarkDef
	}

	// AlterView, AlterDatabase and AlterCatalog change what they name.
	AlterView struct {
		At
		Name     Name
		RenameTo *Name
		As       *Query
		Text     string
	}
	AlterCatalog struct {
		At
		Name    Name
		Set     []Option
		Reset   []string
		Comment *string
	}
	AlterDatabase struct {
		At
		Name Name
		Set  []Option
	}

	// Drop is DROP kind [IF EXISTS] name. Kind is "TABLE", "VIEW", "DATABASE", "CATALOG", "MODEL" or "FUNCTION".
	Drop struct {
		At
		Kind                                 string
		Temporary, System, IfExists, Cascade bool
		Name                                 Name
	}

	// Use is USE [CATALOG] name, or USE MODULES.
	Use struct {
		At
		Catalog bool
		Name    Name
		Modules []string
	}

	// Show is SHOW what [FROM name] [[NOT] LIKE pattern]. What is upper case: "TABLES", "VIEWS", "DATABASES", "CATALOGS",
	// "FUNCTIONS", "USER FUNCTIONS", "MODULES", "FULL MODULES", "JARS", "JOBS", "COLUMNS", "CREATE TABLE", "CREATE VIEW",
	// "CREATE CATALOG", "CURRENT CATALOG", "CURRENT DATABASE", "PARTITIONS".
	Show struct {
		At
		What       string
		Name       *Name
		Like       string
		NotLike    bool
		ILike      bool
		HasPattern bool
	}

	// Describe is DESCRIBE|DESC [EXTENDED] name, also of a CATALOG, DATABASE, FUNCTION or JOB.
	Describe struct {
		At
		Kind     string // "TABLE" unless written
		Extended bool
		Name     Name
	}

	// Explain is EXPLAIN [PLAN FOR | details] statement. Details are upper case: "ESTIMATED_COST", "CHANGELOG_MODE",
	// "JSON_EXECUTION_PLAN", "PLAN_ADVICE", "ANALYZE", "CHANGES" [AGAINST 'job'].
	Explain struct {
		At
		Details   []string
		Against   string // the job that CHANGES compares with; empty for the one of the same name
		Statement Statement
	}

	// Set is SET 'key' = 'value', or SET alone, which lists the settings. Reset is the same for RESET.
	Set struct {
		At
		Key, Value string
	}
	Reset struct {
		At
		Key string
	}

	// Jar is ADD JAR or REMOVE JAR.
	Jar struct {
		At
		Remove bool
		Path   string
	}

	// Module is LOAD MODULE or UNLOAD MODULE.
	Module struct {
		At
		Unload  bool
		Name    string
		Options []Option
	}

	// StopJob is STOP JOB 'id' [WITH SAVEPOINT] [WITH DRAIN].
	StopJob struct {
		At
		Job              string
		Savepoint, Drain bool
	}

	// Modify is DELETE, UPDATE or TRUNCATE TABLE, which need a table that can be changed in place, or ANALYZE TABLE, which needs
	// nothing. Kind is the first word.
	Modify struct {
		At
		Kind  string
		Table Name
	}

	// Command is a word of the shell alone: QUIT, EXIT, CLEAR or HELP, upper case.
	Command struct {
		At
		Word string
	}
)

// ColumnDef is a column of CREATE TABLE. A computed column has As and no type; a metadata column has Metadata.
type ColumnDef struct {
	At
	Name    string
	Type    types.Type
	Comment string
	As      Expr
	// Metadata says that the value is the connector's; MetadataKey is what FROM names, the column's own name unless written.
	Metadata, Virtual bool
	MetadataKey       string
	// PrimaryKey is written behind the column.
	PrimaryKey *KeyDef
	// First and After place a column of ALTER TABLE.
	First bool
	After string
}

// LanguageSQL is the Language of a function whose Class is its definition in PostgreSQL's dialect.
const LanguageSQL = "SQL"

// Rowtime is the name of the system column that has the time of a row's message.
const Rowtime = "$rowtime"

// IsRowtime reports whether c is that system column, which SELECT * and NATURAL JOIN omit.
func (c ColumnDef) IsRowtime() bool { return c.Name == Rowtime && c.Metadata && c.Virtual }

// WatermarkDef is WATERMARK FOR column AS expression.
type WatermarkDef struct {
	At
	Column Name
	As     Expr
}

// KeyDef is PRIMARY KEY (columns) [NOT ENFORCED].
type KeyDef struct {
	At
	Name        string
	Columns     []string
	NotEnforced bool
}

// Distribution is DISTRIBUTED [BY [HASH|RANGE] (columns)] [INTO n BUCKETS].
type Distribution struct {
	Kind    string
	Columns []string
	Buckets int
}

// TableLike is LIKE table (INCLUDING|EXCLUDING|OVERWRITING what, …).
type TableLike struct {
	At
	Table Name
	// Options are pairs, upper case: {"INCLUDING", "ALL"}.
	Options [][2]string
}

func (*QueryStatement) statement() {}
func (*Insert) statement()         {}
func (*StatementSet) statement()   {}
func (*CreateTable) statement()    {}
func (*CreateView) statement()     {}
func (*CreateCatalog) statement()  {}
func (*CreateDatabase) statement() {}
func (*CreateFunction) statement() {}
func (*AlterTable) statement()     {}
func (*AlterView) statement()      {}
func (*AlterCatalog) statement()   {}
func (*AlterDatabase) statement()  {}
func (*Drop) statement()           {}
func (*Use) statement()            {}
func (*Show) statement()           {}
func (*Describe) statement()       {}
func (*Explain) statement()        {}
func (*Set) statement()            {}
func (*Reset) statement()          {}
func (*Jar) statement()            {}
func (*Module) statement()         {}
func (*StopJob) statement()        {}
func (*Modify) statement()         {}
func (*Command) statement()        {}
