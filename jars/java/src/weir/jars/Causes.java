package weir.jars;

import java.lang.reflect.Constructor;
import java.util.Arrays;
import java.util.List;
import org.apache.flink.util.ExceptionUtils;

/** Rebuilds the exceptions of a job's failure for its program. Weir keeps only their text, so each has just its class and message. */
final class Causes {
    private static final String CAUSED_BY = "Caused by: ";

    private Causes() {}

    /** Returns the stack trace, with the class of each exception even if its toString() leaves that out. */
    static String describe(Throwable failure) {
        String trace = CAUSED_BY + ExceptionUtils.stringifyException(failure);
        try {
            for (Throwable e : org.apache.commons.lang3.exception.ExceptionUtils.getThrowables(failure)) {
                String line = e + System.lineSeparator(), name = e.getClass().getName();
                if (!line.startsWith(name)) {
                    trace = trace.replace(CAUSED_BY + line, CAUSED_BY + name + ": " + line);
                }
            }
        } catch (RuntimeException ignored) {
            // The trace says that an exception cannot be printed.
        }
        return trace.substring(CAUSED_BY.length()).strip();
    }

    /** Returns null if the failure names no exception. One that cannot be made is left out of the chain. */
    static Throwable of(String failure, ClassLoader loader) {
        String[] traces = failure.split("\\R" + CAUSED_BY);
        Throwable cause = null;
        for (int i = traces.length - 1; i >= 0; i--) {
            List<String> words = Arrays.asList(traces[i].split("\\R\\t", 2)[0].split(": ", -1));
            for (int at = 0; at < words.size(); at++) { // the first trace follows Weir's own words
                Class<?> type = exceptionClass(words.get(at), loader);
                if (type != null) {
                    String message = at + 1 == words.size() ? null : String.join(": ", words.subList(at + 1, words.size()));
                    cause = create(type, message, cause);
                    break;
                }
            }
        }
        return cause;
    }

    private static Class<?> exceptionClass(String name, ClassLoader loader) {
        try {
            Class<?> type = Class.forName(name, false, loader);
            return Throwable.class.isAssignableFrom(type) ? type : null;
        } catch (ClassNotFoundException | LinkageError e) {
            return null;
        }
    }

    /** Returns cause if the class has no constructor for a message and a cause. */
    private static Throwable create(Class<?> type, String message, Throwable cause) {
        Class<?>[][] signatures = {{String.class, Throwable.class}, {String.class}, {Throwable.class}, {}};
        for (Class<?>[] signature : signatures) {
            try {
                Constructor<?> constructor = type.getDeclaredConstructor(signature);
                constructor.trySetAccessible();
                Throwable made = (Throwable) constructor
                    .newInstance(Arrays.stream(signature).map(part -> part == String.class ? message : cause).toArray());
                made.setStackTrace(new StackTraceElement[0]); // the message of the JobExecutionException has the real one
                return made.getCause() == cause ? made : made.initCause(cause);
            } catch (ReflectiveOperationException | IllegalStateException ignored) {
                // The next constructor may do.
            }
        }
        return cause;
    }
}
