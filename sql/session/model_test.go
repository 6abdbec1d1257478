package session_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/confine"
	"github.com/weirstream/weir/ml"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
)

// modelSession runs scripts with the table houses and the model price, which predicts 50 + 3 * area + 10 * rooms. Rooms default to 2.
type modelSession struct {
	t     *testing.T
	dir   string
	store catalog.Store
	out   bytes.Buffer
	*session.Session
}

func newModelSession(t *testing.T) *modelSession {
	s := &modelSession{t: t, dir: t.TempDir(), store: catalog.NewMemory()}
	s.save("price", ml.ImputerModel{Input: "rooms", Fill: []float64{2}}, ml.Assembler{Inputs: []string{"area", "rooms"}},
		ml.LinearModel{Weights: [][]float64{{3, 10}}, Intercepts: []float64{50}})
	os.WriteFile(filepath.Join(s.dir, "houses.json"), []byte(`{"id":1,"m2":80,"n":3,"ts":"2024-01-01 00:00:01"}
{"id":2,"m2":10.5,"ts":"2024-01-01 00:00:02"}
{"id":3,"n":1,"ts":"2024-01-01 00:01:00"}
`), 0o600)
	s.reconnect()
	s.want(`CREATE TABLE houses (id INT, m2 DECIMAL(5, 1), n INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts)
		WITH ('connector' = 'filesystem', 'format' = 'json', 'path' = '$/houses.json');`+createPrice, "")
	return s
}

const createPrice = `CREATE MODEL price INPUT (area DOUBLE COMMENT 'in m²', rooms INT) OUTPUT (prediction DOUBLE) COMMENT 'linear'
	WITH ('provider' = 'weir', 'path' = '$/price');`

func (s *modelSession) reconnect() {
	s.Session = session.New(session.Config{
		Store: s.store, Engine: engine{s.t},
		Output: func(set session.Settings, _ bool) (results.Output, error) {
			return results.New("csv", &s.out, set.Display())
		},
	})
}

func (s *modelSession) save(name string, stages ...ml.Stage) {
	m, err := ml.NewModel(stages...)
	if err == nil {
		err = m.WriteFile(filepath.Join(s.dir, name))
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// want compares the output, with its lines joined by spaces. After "error: " it wants a part of an error.
func (s *modelSession) want(script, want string) {
	s.t.Helper()
	s.out.Reset()
	err := s.Run(context.Background(), strings.ReplaceAll(script, "$/", s.dir+"/"))
	got := strings.ReplaceAll(strings.Join(strings.Fields(s.out.String()), " "), s.dir, "$")
	part, fails := strings.CutPrefix(want, "error: ")
	if fails && (err == nil || !strings.Contains(err.Error(), part)) || !fails && (err != nil || got != want) {
		s.t.Errorf("%s\ngot  %s\n     %v\nwant %s", script, got, err, want)
	}
}

const predicted = "ML_PREDICT(TABLE houses, MODEL price, DESCRIPTOR(m2, n))"

func TestMLPredict(t *testing.T) {
	s := newModelSession(t)
	for _, mode := range []string{"streaming", "batch"} {
		s.want("SET 'execution.runtime-mode' = '"+mode+"'; SET 'parallelism.default' = '1'", "")
		s.want("SELECT id, prediction FROM "+predicted, "id,prediction 1,320.0 2,101.5 3,")
		s.want(`SELECT p.id FROM TABLE(ML_PREDICT(ARGS => DESCRIPTOR(m2, n), MODEL => MODEL default_database.price,
			INPUT => (SELECT * FROM houses WHERE id > 1), CONFIG => MAP['async', 'false'])) AS p WHERE p.prediction > 0`, "id 2")
		s.want(`WITH t AS (SELECT 1 AS area, 1 AS n, 'old' AS prediction)
			SELECT prediction0 FROM ML_PREDICT(TABLE t, MODEL price, DESCRIPTOR(area, n))`, "prediction0 63.0")
		s.want("SET 'parallelism.default' = '4'; SELECT SUM(prediction) AS total FROM "+predicted+" p JOIN houses h ON p.id = h.id",
			"total 421.5")
		s.want(`WITH p AS (SELECT * FROM `+predicted+`)
			SELECT SUM(prediction) AS total FROM TUMBLE(TABLE p, DESCRIPTOR(ts), INTERVAL '1' MINUTE)
			GROUP BY window_start, window_end HAVING COUNT(*) = 2`, "total 421.5")
	}
	s.want("SELECT COALESCE(model, 'x') AS model FROM (VALUES ('m')) AS t (model)", "model m")
}

// The engine plans an INSERT again from its script, as a cluster does.
func TestMLPredictInAViewOfAnotherDatabase(t *testing.T) {
	newModelSession(t).want(`CREATE VIEW priced AS SELECT id, prediction FROM `+predicted+`; CREATE DATABASE other; USE other;
		CREATE TABLE sold (id INT, price DOUBLE) WITH ('connector' = 'filesystem', 'format' = 'json', 'path' = '$/out');
		INSERT INTO sold SELECT * FROM default_database.priced WHERE id = 1; SELECT * FROM sold`, "id,price 1,320.0")
}

func TestMLPredictTypes(t *testing.T) {
	s := newModelSession(t)
	s.save("types", ml.Tokenizer{Input: "text"}, ml.Assembler{Inputs: []string{"x", "flag"}},
		ml.LinearModel{Loss: ml.LogLoss, Classes: []int{0, 1}, Weights: [][]float64{{1, -1, 1}}, Intercepts: []float64{0}})
	s.want(`CREATE MODEL m INPUT (text STRING, x ARRAY<FLOAT>, flag BOOLEAN)
		OUTPUT (prediction BOOLEAN, score BIGINT, probability ARRAY<DOUBLE>, text ARRAY<STRING>) WITH ('provider' = 'weir', 'path' = '$/types');
		CREATE VIEW v AS SELECT * FROM (VALUES ('A b', ARRAY[1, 2], TRUE), ('c d', ARRAY[9, 2], FALSE),
			(CAST(NULL AS STRING), ARRAY[1, 2], TRUE)) t (s, x, f);
		SELECT CAST(prediction AS INT) AS p, score, ROUND(probability[2], 2) AS p1, text[2] AS word
		FROM ML_PREDICT(TABLE v, MODEL m, DESCRIPTOR(s, x, f))`,
		"p,score,p1,word 0,0,0.5,b 1,7,1.0,d ,,,")
	s.want("SELECT * FROM ML_PREDICT((SELECT 'a' AS s, ARRAY[1] AS x, TRUE AS f), MODEL m, DESCRIPTOR(s, x, f))",
		"error: has 2 dimensions, but 3 are expected")
}

func TestMLPredictMistakes(t *testing.T) {
	s := newModelSession(t)
	for call, want := range map[string]string{
		"TABLE houses, MODEL prize, DESCRIPTOR(m2, n)":                                "there is no model prize",
		"TABLE houses, MODEL price":                                                   "ML_PREDICT takes a table, a model",
		"TABLE houses, MODEL price, DESCRIPTOR(m2)":                                   "names 1 columns, and the INPUT of the model has 2",
		"TABLE houses, MODEL price, DESCRIPTOR(m2, nope)":                             "nope",
		"TABLE houses, MODEL price, DESCRIPTOR(m2, ts)":                               "the model's input rooms is INT",
		"TABLE houses, MODEL price, DESCRIPTOR(m2, n), MAP['async', 'true']":          "CONFIG 'async' = 'true' is not supported",
		"(SELECT n, SUM(m2) a FROM houses GROUP BY n), MODEL price, DESCRIPTOR(a, n)": "takes inserts only",
		"(SELECT CAST('NaN' AS DOUBLE) a, 1 n), MODEL price, DESCRIPTOR(a, n)":        "has NaN at index 0",
	} {
		s.want("SELECT * FROM ML_PREDICT("+call+")", "error: "+want)
	}
	const columns = "INPUT (area DOUBLE, rooms INT) OUTPUT "
	const options = " WITH ('provider' = 'weir', 'path' = '$/price')"
	for definition, want := range map[string]string{
		columns + "(prediction INT)" + options:                                   "the output prediction is 101.5, which is not of the type INT",
		columns + "(prediction DOUBLE NOT NULL)" + options:                       "the output prediction is NOT NULL",
		columns + "(cost DOUBLE)" + options:                                      `there is no column "cost"`,
		columns + "(prediction DATE)" + options:                                  "a model returns DOUBLE",
		columns + "(a INT, a INT)" + options:                                     "two columns a",
		options:                                                                  "it has no columns",
		options + " AS SELECT 1":                                                 "SQL cannot train a model",
		columns + "(p INT) WITH ('provider' = 'triton', 'api-key' = 'k')":        "there is no provider 'triton'",
		columns + "(p INT) WITH ('provider' = 'weir', 'file' = 'x')":             "has no option 'file'",
		columns + "(p INT) WITH ('provider' = 'weir', 'path' = '$/none')":        "no such file",
		columns + "(p INT) WITH ('provider' = 'weir', 'path' = '$/houses.json')": "invalid model",
	} {
		s.want("DROP TEMPORARY MODEL IF EXISTS price; CREATE TEMPORARY MODEL price "+definition+"; SELECT * FROM "+predicted, "error: "+want)
	}
	s.want("SELECT UPPER(MODEL price)", "error: ")

	s.reconnect()
	defer confine.Install(&confine.Rules{Allowed: []string{t.TempDir()}, Private: func() []string { return nil }})()
	s.want("SELECT * FROM ML_PREDICT((SELECT 1 a), MODEL price, DESCRIPTOR(a, a))", "error: access is denied")
}

// The output of SHOW and DESCRIBE is that of Flink 2.3, except that SHOW MODELS also lists temporary models.
func TestModelsInTheCatalog(t *testing.T) {
	s := newModelSession(t)
	s.want(createPrice, "error: already exists")
	s.reconnect()
	s.want(createPrice+"CREATE TABLE price (a INT); SHOW MODELS LIKE 'p%'", "model name price")
	s.want("DESCRIBE MODEL price",
		"name,type,null,is input,comment area,DOUBLE,TRUE,TRUE,in m² rooms,INT,TRUE,TRUE, prediction,DOUBLE,TRUE,FALSE,")
	s.want("ALTER MODEL price SET ('password' = 'hunter22', 'k' = 'v'); ALTER MODEL price RESET ('k'); SHOW CREATE MODEL price",
		"result \"CREATE MODEL `default_catalog`.`default_database`.`price` INPUT (`area` DOUBLE COMMENT 'in m²', `rooms` INT) "+
			"OUTPUT (`prediction` DOUBLE) COMMENT 'linear' WITH ( 'password' = '******', 'path' = '$/price', 'provider' = 'weir' )\"")

	s.reconnect() // a different definition hides the stored one
	s.want(createPrice+"SELECT prediction FROM "+predicted+" WHERE id = 1", "prediction 320.0")
	s.want("DROP MODEL price; SELECT * FROM "+predicted, "error: no option 'password'")

	s.want("CREATE TEMPORARY MODEL t WITH ('provider' = 'weir'); ALTER MODEL price RENAME TO t", "error: already exists")
	s.want("DROP MODEL t", "error: write DROP TEMPORARY MODEL")
	s.want("DROP TEMPORARY MODEL price", "error: is not temporary")
	s.want("CREATE DATABASE d; ALTER MODEL price RENAME TO d.cost; ALTER MODEL IF EXISTS price RENAME TO x; SHOW MODELS", "model name t")
	s.reconnect()
	s.want("SHOW MODELS; SHOW MODELS IN d", "model name model name cost")
	s.want("DROP DATABASE d", "error: it has the model cost")
	s.want("DROP DATABASE d CASCADE; CREATE DATABASE d; DROP MODEL IF EXISTS d.cost; DROP MODEL d.cost", "error: there is no model d.cost")
}
