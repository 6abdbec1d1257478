package weir.jars;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.text.ParseException;
import org.apache.flink.streaming.runtime.tasks.TimerException;
import org.junit.jupiter.api.Test;

class CausesTest {
    @Test
    void keepsExceptionsThatDoNotPrintTheirClass() {
        assertRebuilt(new TimerException(new IOException("outer", new TimerException(new IllegalStateException("inner")))));
    }

    @Test
    void keepsExceptionsWithOtherConstructors() {
        assertRebuilt(new UncheckedIOException("outer", new IOException("middle", new ParseException("inner", 7))));
    }

    private void assertRebuilt(Throwable failure) {
        Throwable rebuilt = Causes.of("region 0 failed: " + Causes.describe(failure), getClass().getClassLoader());
        for (; failure.getCause() != null; failure = failure.getCause(), rebuilt = rebuilt.getCause()) {
            assertEquals(failure.getClass(), rebuilt.getClass());
        }
        assertEquals(failure.toString(), rebuilt.toString());
    }
}
