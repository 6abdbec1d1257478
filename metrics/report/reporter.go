package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/metrics"
)

// Reporter sends metrics somewhere. One goroutine at a time uses it.
type Reporter interface {
	Report(ctx context.Context, families []*metrics.Family, now time.Time) error
}

// Kind is a tool that metrics are sent to.
type Kind string

// The tools.
const (
	Graphite Kind = "graphite"
	InfluxDB Kind = "influxdb"
	StatsD   Kind = "statsd"
	OTel     Kind = "otel"
	Scraped  Kind = "prometheus" // it asks by itself
)

// factories are Flink's names for them, and our own.
var factories = map[string]Kind{
	"org.apache.flink.metrics.graphite.GraphiteReporterFactory":        Graphite,
	"org.apache.flink.metrics.influxdb.InfluxdbReporterFactory":        InfluxDB,
	"org.apache.flink.metrics.statsd.StatsDReporterFactory":            StatsD,
	"org.apache.flink.metrics.otel.OpenTelemetryMetricReporterFactory": OTel,
	"org.apache.flink.traces.otel.OpenTelemetryTraceReporterFactory":   OTel,
	"org.apache.flink.metrics.prometheus.PrometheusReporterFactory":    Scraped,
}

// Options are the settings of a reporter, by what stands behind its name: host, port, exporter.endpoint.
type Options map[string]string

// keys are the options that each kind takes; true for those that must be given.
var keys = map[Kind]map[string]bool{
	Graphite: {"host": true, "port": true, "protocol": false},
	StatsD:   {"host": true, "port": true},
	InfluxDB: {"scheme": false, "host": true, "port": false, "db": true, "username": false, "password.file": false, "retentionPolicy": false, "consistency": false, "connectTimeout": false, "writeTimeout": false},
	OTel: {
		"exporter.endpoint": true, "exporter.protocol": false, "exporter.path": false, "exporter.timeout": false, "exporter.compression": false,
		"exporter.headers.file": false, "exporter.tls.ca.file": false, "exporter.tls.cert.file": false, "exporter.tls.key.file": false,
		"service.name": false, "service.version": false, "batch.size": false, "export-completion-timeout-millis": false,
		lengthLimits + "*": false,
	},
	Scraped: {"port": false, "filterLabelValueCharacters": false},
}

// common are for the node, not for the reporter.
var common = []string{"factory.class", "interval", "filter.includes", "filter.excludes", "scope.variables.excludes", "scope.variables.additional"}

// Check says what is wrong with the options of a reporter, and which kind it is.
func (o Options) Check() (Kind, error) {
	class, kind := o["factory.class"], o.Kind()
	if kind == "" {
		if class == "" {
			return "", errors.New("factory.class is missing: graphite, influxdb, statsd or otel, or Flink's class for one of them")
		}
		return "", fmt.Errorf("factory.class %.200q is not supported: use graphite, influxdb, statsd, otel or Flink's class for one of "+
			"them; Prometheus scrapes /metrics", class)
	}
	var names []string
	for k := range keys[kind] {
		names = append(names, k)
		if keys[kind][k] && o[k] == "" {
			return kind, fmt.Errorf("%s is missing", k)
		}
	}
	slices.Sort(names)
	for _, k := range o.keys() {
		if kind == OTel && strings.HasPrefix(k, lengthLimits) {
			continue
		}
		if _, known := keys[kind][k]; !known && !slices.Contains(common, k) {
			return kind, fmt.Errorf("%s is not an option of %s: it has %s", k, kind, strings.Join(append(names, common...), ", "))
		}
	}
	_, err := o.Filter()
	if kind == OTel {
		_, err = o.OTLP()
	}
	return kind, err
}

func (o Options) keys() []string { return slices.Sorted(maps.Keys(o)) }

// Kind is the kind that factory.class names; "" if it names none.
func (o Options) Kind() Kind {
	class := o["factory.class"]
	if _, short := keys[Kind(class)]; short {
		return Kind(class)
	}
	return factories[class]
}

// Ports are those that a Prometheus reporter tries in turn. Its option port is a list of ports and ranges: 9249,9260-9269.
func (o Options) Ports() (all []int, err error) {
	for _, item := range items(cmp.Or(o["port"], "9249"), ",") {
		first, last, _ := strings.Cut(item, "-")
		from, err1 := strconv.ParseUint(first, 10, 16)
		to, err2 := strconv.ParseUint(cmp.Or(last, first), 10, 16)
		if err1 != nil || err2 != nil || from > to {
			return nil, fmt.Errorf("port %.40q: it must be a port, or a range such as 9249-9259", item)
		}
		for port := from; port <= to; port++ {
			all = append(all, int(port))
		}
	}
	return all, nil
}

// New makes a reporter. password is what password.file has.
func New(o Options, password string) (Reporter, error) {
	kind, err := o.Check()
	if err != nil {
		return nil, err
	}
	address := net.JoinHostPort(o["host"], o["port"])
	switch kind {
	case Graphite:
		network := "tcp"
		if strings.EqualFold(o["protocol"], "udp") {
			network = "udp"
		}
		return &lines{network, address, graphiteLine}, nil
	case StatsD:
		return &lines{"udp", address, statsdLine}, nil
	case InfluxDB:
		return newInflux(o, password), nil
	case OTel:
		return NewCollector(o, Metrics)
	}
	return nil, fmt.Errorf("%s asks GET /metrics: there is nothing to send", kind)
}
