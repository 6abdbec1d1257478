package weir.jars;

import java.util.Arrays;
import java.util.Objects;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.streamrecord.LatencyMarker;
import org.apache.flink.streaming.runtime.streamrecord.RecordAttributes;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.streaming.runtime.tasks.ExceptionInChainedOperatorException;
import org.apache.flink.streaming.runtime.watermarkstatus.WatermarkStatus;
import org.apache.flink.util.OutputTag;
import org.apache.flink.util.function.ThrowingConsumer;

/** The output of one operator, which passes records, side outputs and watermarks to its targets. */
final class Fanout implements Release.OperatorOutput {
    private record Route(OutputTag<?> tag, Target target, Codec copier) {}

    private Route[] routes = {};
    /** Takes the records if there is one route, of the main output and without copies. It is null otherwise. */
    private ThrowingConsumer<StreamRecord<Object>, Exception> only;
    /** Takes only watermarks. It may be null. */
    Target clock;
    private boolean idle;

    /** tag is null for the main output. copier is null if the target may have the operator's own object. */
    void add(OutputTag<?> tag, Target target, Codec copier) {
        routes = Arrays.copyOf(routes, routes.length + 1);
        routes[routes.length - 1] = new Route(tag, target, copier);
        only = routes.length == 1 && tag == null && copier == null ? target.processor() : null;
    }

    boolean isEmpty() {
        return routes.length == 0;
    }

    @Override
    public void collect(StreamRecord<Object> record) {
        if (only == null) {
            collect(null, record);
            return;
        }
        try { // as on Flink, a single target may have the operator's own record
            only.accept(record);
        } catch (Exception e) {
            throw chained(e);
        }
    }

    @Override
    public <X> void collect(OutputTag<X> tag, StreamRecord<X> record) {
        try {
            for (Route route : routes) {
                if (Objects.equals(route.tag, tag)) {
                    Object value = route.copier == null ? record.getValue() : route.copier.copy(record.getValue());
                    route.target.record(record.hasTimestamp() ? new StreamRecord<>(value, record.getTimestamp())
                        : new StreamRecord<>(value));
                }
            }
        } catch (Exception e) {
            throw chained(e);
        }
    }

    @Override
    public void emitWatermark(Watermark watermark) {
        if (idle) {
            return;
        }
        try {
            for (Route route : routes) {
                route.target.watermark(watermark);
            }
            if (clock != null) {
                clock.watermark(watermark);
            }
        } catch (Exception e) {
            throw chained(e);
        }
    }

    @Override
    public void emitWatermarkStatus(WatermarkStatus status) {
        if (idle == status.isIdle()) {
            return;
        }
        idle = status.isIdle();
        try {
            for (Route route : routes) {
                route.target.status(status);
            }
            if (clock != null) {
                clock.status(status);
            }
        } catch (Exception e) {
            throw chained(e);
        }
    }

    /** Keeps the user's exception at the top of the stack trace where Java allows it. */
    private static RuntimeException chained(Exception e) {
        return e instanceof RuntimeException unchecked ? unchecked : new ExceptionInChainedOperatorException(e);
    }

    @Override
    public void emitLatencyMarker(LatencyMarker marker) {}

    @Override
    public void emitRecordAttributes(RecordAttributes attributes) {}

    @Override
    public void close() {}
}
