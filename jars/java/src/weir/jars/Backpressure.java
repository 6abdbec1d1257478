package weir.jars;

import org.apache.flink.runtime.metrics.TimerGauge;
import org.apache.flink.runtime.metrics.groups.TaskIOMetricGroup;

/** Reports the time in which Weir does not let a chain run as backpressure, during which Flink stops the clocks of withIdleness. */
final class Backpressure {
    private final TimerGauge waiting;
    private final TimerGauge full;

    Backpressure(TaskIOMetricGroup metrics) {
        waiting = metrics.getSoftBackPressuredTimePerSecond();
        full = metrics.getHardBackPressuredTimePerSecond();
    }

    /** The chain has work, and waits for the request that lets it continue. Any thread may call it. */
    void awaitTurn() {
        waiting.markStart();
    }

    void beginTurn() {
        waiting.markEnd();
    }

    /** While the outputs are full, Weir keeps the input of the chain back, but still runs its timers. */
    void setOutputsFull(boolean now) {
        if (now) {
            full.markStart();
        } else {
            full.markEnd();
        }
    }
}
