package table

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

func init() {
	connector.RegisterProvider(connector.ProviderSpec{
		Name: "openai", New: newModel, Options: slices.Concat(modelOptions, chatParameters, connectionOptions),
		Description: "Chat completions and embeddings of a server with OpenAI's API. See [Remote models](../sql/models.md).",
	})
}

var modelOptions = []option{
	{Key: "endpoint", Required: true, Description: "The whole URL. Its path ends with `/chat/completions` or `/embeddings`."},
	{Key: "api-key", Secret: true, Description: "The bearer token."},
	{Key: "model", Required: true, Description: "The model's name on the server."},
	{Key: "error-handling-strategy", Choices: []string{"RETRY", "FAILOVER", "IGNORE"}, Default: "RETRY",
		Description: "A failed request is retried, fails the job, or drops its row."},
	{Key: "retry-num", Type: connector.Int, Default: "100", Description: "Retries for one row. Pauses double from 0.5 s to 8 s."},
	{Key: "retry-fallback-strategy", Choices: []string{"FAILOVER", "IGNORE"}, Default: "FAILOVER", Description: "What follows the retries."},
	{Key: "http.request.timeout", Type: connector.Duration, Default: "2 min", Description: "Timeout of one attempt. Not in Flink."},
	{Key: "http.header.*", Secret: true, Description: "A further header. Not in Flink."},
	{Key: "max-context-size", Description: "Not supported, because Weir does not count tokens."},
	{Key: "context-overflow-action", Ignored: true, Description: "it needs max-context-size"},
	{Key: "dimension", Type: connector.Int, Min: 1, Description: "The length of an embedding."},
	{Key: "system-prompt", Default: "You are a helpful assistant.", Description: "The system message of a chat."},
	{Key: "stop", Description: "Stop sequences, separated by commas."},
	{Key: "response-format", Choices: []string{"text", "json_object"}, Description: "What the answer must be."},
}

// chatParameters are sent as they are, with underscores in their names.
var chatParameters = []option{
	{Key: "temperature", Type: connector.Float, Description: "The randomness of the answer."},
	{Key: "top-p", Type: connector.Float, Description: "The probability cutoff for tokens."},
	{Key: "presence-penalty", Type: connector.Float, Description: "Discourages tokens that have appeared."},
	{Key: "max-tokens", Type: connector.Int, Min: 1, Description: "The most tokens of an answer."},
	{Key: "n", Type: connector.Int, Min: 1, Description: "The number of answers. Each is a row."},
	{Key: "seed", Type: connector.Int, Min: math.MinInt64, Description: "Asks for repeatable answers."},
}

// Flink's defaults for CONFIG.
const defaultPredictions, defaultRowTimeout = 10, 3 * time.Minute

// model is a remote model with one input and one output.
type model struct {
	endpoint
	url        string
	chat       bool
	prompt     string
	dimension  int // 0 for any
	parameters map[string]any
	output     types.Type
	tolerant   bool
	rowTimeout time.Duration // of all attempts for one row
}

func newModel(declared *plan.Model, o *connector.Options) error {
	m := model{endpoint: readConnection(o), url: readURL(o, "endpoint"), parameters: map[string]any{"model": o.String("model")}}
	m.method, m.header = http.MethodPost, readHeader(o, "http.header.", "application/json", true)
	m.timeout, m.rowTimeout, m.concurrency = readTimeout(o, "http.request.timeout"), defaultRowTimeout, defaultPredictions
	m.obeysRetryHints = true
	m.success, m.transient = statuses("2XX"), statuses("408,409,429,5XX,!501")
	if key := strings.TrimSpace(o.String("api-key")); key != "" {
		m.header.Set("Authorization", "Bearer "+key)
	}
	strategy := o.String("error-handling-strategy")
	if strategy == "RETRY" {
		m.retry, strategy = retryPolicy{int(o.Int("retry-num")), 500 * time.Millisecond, 8 * time.Second, 2}, o.String("retry-fallback-strategy")
	}
	if m.tolerant = strategy == "IGNORE"; o.Has("max-context-size") {
		o.Failf("'max-context-size' is not supported, because Weir does not count tokens; shorten the input with SUBSTRING")
	}
	path, _, _ := strings.Cut(m.url, "?")
	switch path = strings.TrimRight(path, "/"); {
	case strings.HasSuffix(path, "/chat/completions"):
		m.readChat(o)
	case strings.HasSuffix(path, "/embeddings"):
		m.output, m.parameters["encoding_format"] = types.Type{Kind: types.Array, Elem: new(types.Of(types.Float))}, "float"
		if m.dimension = int(o.Int("dimension")); m.dimension > 0 {
			m.parameters["dimensions"] = m.dimension
		}
	default:
		return errors.New("the path of 'endpoint' must end with /chat/completions or /embeddings")
	}
	in, out := declared.Inputs, declared.Outputs
	if len(in) != 1 || !in[0].Type.IsText() || len(out) != 1 || out[0].Type.String() != m.output.String() {
		return fmt.Errorf("this endpoint needs INPUT (one STRING) OUTPUT (one %s)", m.output)
	}
	declared.Takes, declared.Remote = []types.Type{types.Of(types.Varchar)}, m.configured
	_, err := json.Marshal(m.parameters) // refuses NaN
	return err
}

func (m *model) readChat(o *connector.Options) {
	m.chat, m.output, m.prompt = true, types.Of(types.Varchar), o.String("system-prompt")
	for _, p := range chatParameters {
		switch name := strings.ReplaceAll(p.Key, "-", "_"); {
		case !o.Has(p.Key):
		case p.Type == connector.Int:
			m.parameters[name] = o.Int(p.Key)
		default:
			m.parameters[name] = o.Float(p.Key)
		}
	}
	if stop := strings.TrimRight(o.String("stop"), ","); stop != "" { // Java's split drops empty strings at the end
		m.parameters["stop"] = strings.Split(stop, ",")
	}
	if o.Has("response-format") {
		m.parameters["response_format"] = map[string]string{"type": o.String("response-format")}
	}
}

// configured returns the model with the CONFIG of one ML_PREDICT.
func (m *model) configured(config map[string]string) (_ plan.RemoteLookup, err error) {
	own := *m
	for _, key := range slices.Sorted(maps.Keys(config)) {
		value, valid := config[key], false
		switch key {
		case "async":
			valid = value == "true" || value == "false"
		case "max-concurrent-operations":
			own.concurrency, err = strconv.Atoi(value)
			valid = own.concurrency > 0 && own.concurrency <= maxConcurrency
		case "timeout":
			own.rowTimeout, err = types.ParseDuration(value)
			valid = own.rowTimeout > 0
		}
		if !valid || err != nil {
			return nil, fmt.Errorf("CONFIG '%s' = '%s' is not supported: it takes async (true or false), max-concurrent-operations (1 to %d), "+
				"timeout (a duration) and output-mode (ORDERED or ALLOW_UNORDERED)", key, value, maxConcurrency)
		}
	}
	if config["async"] == "false" {
		own.concurrency = 1
	}
	return &own, nil
}

func (m *model) Open() (plan.LookupConn, error) { return &predictor{m.open(), m}, nil }

type predictor struct {
	caller
	of *model
}

var errNullInput = errors.New("the input is NULL, so the row is dropped")

func (p *predictor) Find(inputs *column.Batch, found func(i int, rows *column.Batch)) error {
	selected, texts := inputs.Selected(), &inputs.Columns[0]
	outputs := make([][]types.Value, len(selected))
	if err := p.each(p.ctx, len(selected), func(ctx context.Context, n int) (err error) {
		if i := int(selected[n]); texts.Null(i) {
			p.skip(errNullInput)
		} else {
			outputs[n], err = p.predict(ctx, texts.Texts[i])
		}
		return p.tolerate(err, p.of.tolerant)
	}); err != nil {
		return err
	}
	rows := formats.NewRows([]types.Type{p.of.output})
	for _, v := range slices.Concat(outputs...) {
		rows.Begin(operators.Insert)
		rows.SetValue(0, v)
	}
	all, next := rows.Take(), int32(0)
	for n, i := range selected {
		all.Rows = make([]int32, len(outputs[n]))
		for k := range all.Rows {
			all.Rows[k], next = next, next+1
		}
		found(int(i), &all)
	}
	return nil
}

func (p *predictor) predict(ctx context.Context, input string) ([]types.Value, error) {
	m := p.of
	ctx, cancel := context.WithTimeoutCause(ctx, m.rowTimeout, fmt.Errorf("no answer within the CONFIG 'timeout' of %v", m.rowTimeout))
	defer cancel()
	parameters := maps.Clone(m.parameters)
	if m.chat {
		parameters["messages"] = []map[string]string{{"role": "system", "content": m.prompt}, {"role": "user", "content": input}}
	} else {
		parameters["input"] = input
	}
	body, _ := json.Marshal(parameters) // newModel has checked the numbers
	got, err := p.call(ctx, request{m.url, body})
	if err != nil {
		return nil, err
	}
	outputs, err := m.outputsOf(got.body)
	if err != nil { // some gateways report errors with the status 200
		return nil, fmt.Errorf("the response of %s: %w; %w", originOf(m.url), err, refusal(got, m.header, m.url))
	}
	return outputs, nil
}

func (m *model) outputsOf(body []byte) (outputs []types.Value, err error) {
	var answer struct {
		Choices []struct{ Message *struct{ Content string } }
		Data    []struct{ Embedding []*float32 }
	}
	if err := json.Unmarshal(body, &answer); err != nil {
		return nil, errors.New("it is not the JSON of OpenAI's API")
	}
	if m.chat {
		for _, choice := range answer.Choices {
			if choice.Message != nil {
				outputs = append(outputs, choice.Message.Content) // it is empty if the model has refused
			}
		}
		if outputs == nil {
			return nil, errors.New("it has no message")
		}
		return outputs, nil
	}
	if len(answer.Data) != 1 || len(answer.Data[0].Embedding) == 0 || slices.Contains(answer.Data[0].Embedding, nil) {
		return nil, errors.New("it has no complete embedding")
	}
	var vector []types.Value
	for _, x := range answer.Data[0].Embedding {
		vector = append(vector, float64(*x))
	}
	if m.dimension != 0 && len(vector) != m.dimension {
		return nil, fmt.Errorf("its embedding has %d numbers, and 'dimension' is %d", len(vector), m.dimension)
	}
	return []types.Value{vector}, nil
}
