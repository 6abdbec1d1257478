package export

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	metricspb "go.opentelemetry.io/proto/otlp/metrics/v1"
	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/metrics"
)

// OTLP sends to a collector of OpenTelemetry. Any goroutine may use it.
//
// The official exporters would bring the whole of gRPC with them, for one unary call: that is an HTTP/2 request with five bytes in
// front of its message.
type OTLP struct {
	endpoint *url.URL
	grpc     bool
	client   *http.Client
	resource *resourcepb.Resource
}

// Calls of a collector: by gRPC, and the path by HTTP.
var (
	tracesCall  = [2]string{"/opentelemetry.proto.collector.trace.v1.TraceService/Export", "/v1/traces"}
	metricsCall = [2]string{"/opentelemetry.proto.collector.metrics.v1.MetricsService/Export", "/v1/metrics"}
)

// NewOTLP takes the options of Flink's reporters: exporter.endpoint, exporter.protocol (gRPC or HTTP), service.name and
// service.version.
func NewOTLP(o Options) (*OTLP, error) {
	u, err := urlOf(o["exporter.endpoint"])
	if err != nil {
		return nil, err
	}
	x := &OTLP{endpoint: u, resource: &resourcepb.Resource{Attributes: []*commonpb.KeyValue{attribute("service.name", cmp.Or(o["service.name"], "weir"))}}}
	if v := o["service.version"]; v != "" {
		x.resource.Attributes = append(x.resource.Attributes, attribute("service.version", v))
	}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment}
	switch protocol := cmp.Or(o["exporter.protocol"], "gRPC"); strings.ToLower(protocol) {
	case "grpc":
		x.grpc = true
		transport.Protocols = new(http.Protocols)
		transport.Protocols.SetHTTP2(true)
		transport.Protocols.SetUnencryptedHTTP2(true)
	case "http":
	default:
		return nil, fmt.Errorf("exporter.protocol %.50q: it must be gRPC or HTTP", protocol)
	}
	x.client = &http.Client{Transport: transport}
	return x, nil
}

func attribute(key, value string) *commonpb.KeyValue {
	return &commonpb.KeyValue{Key: key, Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_StringValue{StringValue: strings.ToValidUTF8(value, "\uFFFD")}}}
}

func whole(key string, n int64) *commonpb.KeyValue {
	return &commonpb.KeyValue{Key: key, Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_IntValue{IntValue: n}}}
}

// send sends the data of one kind: its message has the same fields as the request of the call.
func (x *OTLP) send(ctx context.Context, call [2]string, data proto.Message) error {
	body, err := proto.Marshal(data)
	if err != nil {
		return err
	}
	to := *x.endpoint
	kind, path := "application/x-protobuf", call[1]
	if x.grpc {
		kind, path = "application/grpc", call[0]
		body = append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(body))), body...)
	}
	if x.grpc || !strings.HasSuffix(to.Path, path) {
		to.Path = strings.TrimSuffix(to.Path, "/") + path
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, to.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", kind)
	if !x.grpc {
		return send(x.client, req, nil)
	}
	req.Header.Set("TE", "trailers")
	return send(x.client, req, func(r *http.Response) error {
		status := cmp.Or(r.Trailer.Get("Grpc-Status"), r.Header.Get("Grpc-Status"))
		if status != "0" {
			return fmt.Errorf("it answers gRPC status %q: %.300s", status, cmp.Or(r.Trailer.Get("Grpc-Message"), r.Header.Get("Grpc-Message")))
		}
		return nil
	})
}

var scope = &commonpb.InstrumentationScope{Name: "weir"}

// Spans sends steps of traced records.
func (x *OTLP) Spans(ctx context.Context, spans []flow.Span) error {
	out := make([]*tracepb.Span, len(spans))
	for i := range spans {
		out[i] = spanOf(&spans[i])
	}
	return x.send(ctx, tracesCall, &tracepb.TracesData{ResourceSpans: []*tracepb.ResourceSpans{{
		Resource: x.resource, ScopeSpans: []*tracepb.ScopeSpans{{Scope: scope, Spans: out}},
	}}})
}

func spanOf(s *flow.Span) *tracepb.Span {
	p := &tracepb.Span{
		TraceId: s.Trace[:], SpanId: s.ID[:], Name: strings.ToValidUTF8(s.Name, "\uFFFD"), Kind: tracepb.Span_SPAN_KIND_INTERNAL,
		StartTimeUnixNano: uint64(s.Start), EndTimeUnixNano: uint64(max(s.Start, s.End)),
	}
	if s.Parent != (flow.SpanID{}) {
		p.ParentSpanId = s.Parent[:]
	}
	if s.Failure != "" {
		p.Status = &tracepb.Status{Code: tracepb.Status_STATUS_CODE_ERROR, Message: strings.ToValidUTF8(s.Failure, "\uFFFD")}
	}
	if s.Subtask >= 0 {
		p.Attributes = append(p.Attributes, whole("weir.vertex", int64(s.Vertex)), whole("weir.subtask", int64(s.Subtask)))
	}
	if s.Waited > 0 {
		p.Attributes = append(p.Attributes, whole("weir.waited.ns", s.Waited))
	}
	texts := [][2]string{
		{"weir.job", string(s.Job)}, {"weir.process", s.Place}, {"weir.waited.for", s.WaitedFor},
		{"weir.record.in", s.In}, {"weir.record.key", s.Key}, {"weir.record.out", s.Out}, {"weir.note", s.Note},
	}
	for _, c := range s.State {
		name := "weir.state." + metrics.Plain(c.Name)
		texts = append(texts, [2]string{name + ".before", c.Before}, [2]string{name + ".after", c.After})
	}
	for _, a := range texts {
		if a[1] != "" {
			p.Attributes = append(p.Attributes, attribute(a[0], a[1]))
		}
	}
	for _, l := range append([]flow.Trace{s.Into}, s.Links...) {
		if l.ID != (flow.TraceID{}) {
			p.Links = append(p.Links, &tracepb.Span_Link{TraceId: l.ID[:], SpanId: l.Span[:]})
		}
	}
	return p
}

// maxPoints is the most samples of one request. A collector takes 4 MiB by default, and a sample has some 500 bytes.
const maxPoints = 1000

// Report implements Reporter.
func (x *OTLP) Report(ctx context.Context, families []*metrics.Family, now time.Time) error {
	var out []*metricspb.Metric
	points := 0
	for _, f := range families {
		for some := range slices.Chunk(f.Samples, maxPoints) {
			if points += len(some); points > maxPoints {
				if err := x.sendMetrics(ctx, out); err != nil {
					return err
				}
				out, points = nil, len(some)
			}
			out = append(out, gaugeOf(f, some, now))
		}
	}
	return x.sendMetrics(ctx, out)
}

func gaugeOf(f *metrics.Family, samples []metrics.Sample, now time.Time) *metricspb.Metric {
	g := &metricspb.Gauge{}
	for _, s := range samples {
		p := &metricspb.NumberDataPoint{TimeUnixNano: uint64(now.UnixNano()), Value: &metricspb.NumberDataPoint_AsDouble{AsDouble: s.Value}}
		for _, l := range s.Labels {
			p.Attributes = append(p.Attributes, attribute(l.Name, l.Value))
		}
		g.DataPoints = append(g.DataPoints, p)
	}
	return &metricspb.Metric{Name: otelName(f), Description: f.Help, Data: &metricspb.Metric_Gauge{Gauge: g}}
}

func (x *OTLP) sendMetrics(ctx context.Context, out []*metricspb.Metric) error {
	return x.send(ctx, metricsCall, &metricspb.MetricsData{ResourceMetrics: []*metricspb.ResourceMetrics{{
		Resource: x.resource, ScopeMetrics: []*metricspb.ScopeMetrics{{Scope: scope, Metrics: out}},
	}}})
}

// otelName is a family's name as Flink's reporter makes it: flink.taskmanager.job.task.numRecordsIn.
func otelName(f *metrics.Family) string {
	name := "flink."
	if f.Own {
		name = "weir."
	}
	if f.Scope != "" {
		name += strings.ReplaceAll(f.Scope, "_", ".") + "."
	}
	return name + f.Name
}
