package weir.jars;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import org.apache.flink.streaming.api.operators.InputSelectable;
import org.apache.flink.streaming.api.operators.MultipleInputStreamOperator;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.watermarkstatus.WatermarkStatus;

/** The watermark and the idleness of one input of a chain, or of all if the operator cannot tell them apart. */
final class InputClock {
    private final List<Target> inputs;
    private long watermark = Long.MIN_VALUE;
    private boolean idle;

    InputClock(List<Target> inputs) {
        this.inputs = inputs;
    }

    /**
     * Reports whether an operator with several inputs needs a clock for each. The others get Weir's merged watermark, which takes fewer
     * requests, and does not end event time when one input has ended and the other is idle.
     */
    static boolean separates(Class<?> operator) {
        for (Class<?> c = operator; c != null && !c.getName().startsWith("org.apache.flink.streaming.api."); c = c.getSuperclass()) {
            if (Arrays.stream(c.getDeclaredMethods()).anyMatch(InputClock::watchesOneInput)) {
                return true;
            }
        }
        return InputSelectable.class.isAssignableFrom(operator) || MultipleInputStreamOperator.class.isAssignableFrom(operator);
    }

    private static boolean watchesOneInput(Method method) {
        return method.getName().matches("processWatermark(Status)?" + (method.getParameterCount() == 1 ? "[12]" : ""));
    }

    void advance(long time, boolean nowIdle) throws Exception {
        if (time > watermark) {
            watermark = time;
            setIdle(false);
            for (Target input : inputs) {
                input.watermark(new Watermark(time));
            }
        }
        setIdle(nowIdle);
    }

    void setIdle(boolean nowIdle) throws Exception {
        if (idle != nowIdle) {
            idle = nowIdle;
            for (Target input : inputs) {
                input.status(idle ? WatermarkStatus.IDLE : WatermarkStatus.ACTIVE);
            }
        }
    }
}
