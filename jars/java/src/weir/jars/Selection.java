package weir.jars;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.apache.flink.streaming.api.operators.InputSelectable;
import org.apache.flink.util.function.ThrowingRunnable;

/**
 * Gives an InputSelectable operator only the elements of the inputs that it selects. The others wait here. They are few, because Weir
 * pauses an input that has any.
 */
final class Selection {
    private final InputSelectable operator;
    private final String name;
    private final List<Queue<ThrowingRunnable<Exception>>> queues = new ArrayList<>();
    /** These have a bit for each input: its end has not been delivered; it has queued elements. */
    private long open, waiting;

    Selection(InputSelectable operator, String name, int inputs) {
        this.operator = operator;
        this.name = name;
        for (int input = 0; input < inputs; input++) {
            queues.add(new ArrayDeque<>());
            open |= 1L << input;
        }
    }

    /** Inputs count from 0. */
    void add(int input, ThrowingRunnable<Exception> element) throws Exception {
        if ((open & 1L << input) != 0) {
            queues.get(input).add(element);
            waiting |= 1L << input;
            deliver();
        }
    }

    /** Adds the last element of an input. Later ones are dropped. */
    void end(int input, ThrowingRunnable<Exception> element) throws Exception {
        add(input, () -> {
            open &= ~(1L << input);
            queues.get(input).clear();
            element.run();
        });
    }

    /** Is also called after timers and events, which may change the selection. */
    void deliver() throws Exception {
        while (open != 0) {
            long selected = operator.nextSelection().getInputMask() & open;
            if (selected == 0) {
                throw new IOException("\"" + name + "\" cannot make progress: nextSelection() selects only inputs that have ended");
            } else if ((selected & waiting) == 0) {
                return;
            }
            int input = Long.numberOfTrailingZeros(selected & waiting);
            queues.get(input).remove().run();
            if (queues.get(input).isEmpty()) {
                waiting &= ~(1L << input);
            }
        }
    }

    long waiting() {
        return waiting;
    }
}
