package weir.jars;

import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.apache.flink.api.common.JobID;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.metrics.Counter;
import org.apache.flink.metrics.Gauge;
import org.apache.flink.metrics.Histogram;
import org.apache.flink.metrics.HistogramStatistics;
import org.apache.flink.metrics.Meter;
import org.apache.flink.metrics.Metric;
import org.apache.flink.metrics.View;
import org.apache.flink.runtime.clusterframework.types.ResourceID;
import org.apache.flink.runtime.executiongraph.ExecutionAttemptID;
import org.apache.flink.runtime.metrics.MetricRegistry;
import org.apache.flink.runtime.metrics.dump.QueryScopeInfo;
import org.apache.flink.runtime.metrics.groups.AbstractMetricGroup;
import org.apache.flink.runtime.metrics.groups.TaskManagerMetricGroup;
import org.apache.flink.runtime.metrics.groups.TaskMetricGroup;
import org.apache.flink.runtime.metrics.scope.ScopeFormats;

/** Passes the metrics that the functions and connectors of a chain register to Weir. */
final class Metrics {
    /** The time between two reports, in milliseconds. */
    static final long PERIOD = 2000;

    private static final long VIEW_NANOS = TimeUnit.SECONDS.toNanos(View.UPDATE_INTERVAL_SECONDS);

    /** Weir measures the first ones itself. Kafka's clients have hundreds, which would crowd out the user's. */
    private static final Pattern SKIPPED = Pattern.compile("num(Records|Bytes)(In|Out)(PerSecond)?|.*Kafka(Consumer|Producer)\\..*");

    private final Map<String, Metric> metrics = new LinkedHashMap<>();
    private final Map<String, Long> reported = new HashMap<>();
    /** When the views were last updated, by System.nanoTime(). */
    private long updated = System.nanoTime();

    TaskMetricGroup group(Graph graph, ExecutionAttemptID attempt, String task) {
        MetricRegistry registry = Answers.of(MetricRegistry.class, Map.of(
            "getDelimiter", '.', "getNumberReporters", 0, "getScopeFormats", ScopeFormats.fromConfig(new Configuration()),
            "register", (Answers.Answer) args -> register((Metric) args[0], (String) args[1], (AbstractMetricGroup<?>) args[2]),
            "unregister", (Answers.Answer) args -> unregister((Metric) args[0])));
        return TaskManagerMetricGroup.createTaskManagerMetricGroup(registry, "localhost", new ResourceID("weir"))
            .addJob(new JobID(graph.id()), graph.name()).addTask(attempt, task);
    }

    /** If two operators of the chain use one name, the earlier operator's metric gets that operator's name as a prefix. */
    private synchronized Void register(Metric metric, String own, AbstractMetricGroup<?> group) {
        if (group.getQueryServiceMetricInfo(text -> text) instanceof QueryScopeInfo.OperatorQueryScopeInfo operator) {
            String name = operator.scope.isEmpty() ? own : operator.scope + "." + own;
            if (!SKIPPED.matcher(name).matches()) {
                metrics.put(metrics.containsKey(name) ? operator.operatorName + "." + name : name, metric);
            }
        }
        return null;
    }

    private synchronized Void unregister(Metric metric) {
        metrics.values().remove(metric);
        return null;
    }

    /** Is called by one thread at a time. Gauges are read outside the monitor, because they may take a connector's locks. */
    void report(Wire wire) throws IOException {
        Map<String, Metric> all;
        synchronized (this) {
            all = new LinkedHashMap<>(metrics);
        }
        reported.keySet().retainAll(all.keySet());
        long updates = (System.nanoTime() - updated) / VIEW_NANOS; // a view, such as MeterView, takes each update for one interval
        updated += updates * VIEW_NANOS;
        DataOutputSerializer out = Wire.buffer();
        for (var entry : all.entrySet()) {
            try {
                for (long i = 0; i < updates && entry.getValue() instanceof View view; i++) {
                    view.update();
                }
                write(out, entry.getKey(), entry.getValue());
            } catch (RuntimeException ignored) {
                // As on Flink, a gauge that fails has no value, and the job continues.
            }
        }
        wire.send(Protocol.REPLY_METRICS, out);
    }

    private void write(DataOutputSerializer out, String name, Metric metric) throws IOException {
        if (metric instanceof Counter counter) {
            long count = counter.getCount();
            int kind = name.equals("numLateRecordsDropped") ? Protocol.METRIC_LATE : Protocol.METRIC_COUNTER;
            write(out, kind, name, count - reported.getOrDefault(name, 0L));
            reported.put(name, count);
        } else if (metric instanceof Gauge<?> gauge && gauge.getValue() instanceof Number value) {
            gauge(out, name, value.doubleValue());
        } else if (metric instanceof Meter meter) {
            long count = meter.getCount();
            write(out, Protocol.METRIC_METER, name, count - reported.getOrDefault(name, 0L));
            reported.put(name, count);
        } else if (metric instanceof Histogram histogram) {
            HistogramStatistics statistics = histogram.getStatistics();
            gauge(out, name + "_count", histogram.getCount());
            for (int percent : new int[] {50, 95, 99}) {
                gauge(out, name + "_p" + percent, statistics.getQuantile(percent / 100.0));
            }
        }
    }

    private static void gauge(DataOutputSerializer out, String name, double value) throws IOException {
        if (Double.isFinite(value)) {
            write(out, Protocol.METRIC_GAUGE, name, Double.doubleToLongBits(value));
        }
    }

    private static void write(DataOutputSerializer out, int kind, String name, long value) throws IOException {
        new Protocol.MetricReport(kind, name, value).write(out);
    }
}
