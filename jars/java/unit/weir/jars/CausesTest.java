package weir.jars;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import org.apache.flink.streaming.runtime.tasks.TimerException;
import org.junit.jupiter.api.Test;

class CausesTest {
    @Test
    void keepsExceptionsThatDoNotPrintTheirClass() {
        Throwable failure = new TimerException(new IOException("outer", new TimerException(new IllegalStateException("inner"))));
        Throwable rebuilt = Causes.of("region 0 failed: " + Causes.describe(failure), getClass().getClassLoader());
        for (; failure.getCause() != null; failure = failure.getCause(), rebuilt = rebuilt.getCause()) {
            assertEquals(failure.getClass(), rebuilt.getClass());
        }
        assertEquals(failure.toString(), rebuilt.toString());
    }
}
