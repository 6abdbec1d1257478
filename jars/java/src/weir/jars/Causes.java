package weir.jars;

import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.util.Arrays;
import java.util.Comparator;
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

    /** Tries first the constructors that take the message, and of those the shortest. Returns cause if all of them fail. */
    private static Throwable create(Class<?> type, String message, Throwable cause) {
        Constructor<?>[] constructors = type.getDeclaredConstructors();
        Arrays.sort(constructors, Comparator.comparing((Constructor<?> c) -> !List.of(c.getParameterTypes()).contains(String.class))
            .thenComparing(Constructor::getParameterCount));
        for (Constructor<?> constructor : constructors) {
            try {
                constructor.trySetAccessible();
                Throwable made = (Throwable) constructor
                    .newInstance(Arrays.stream(constructor.getParameterTypes()).map(p -> argument(p, message, cause)).toArray());
                made.setStackTrace(new StackTraceElement[0]); // the message of the JobExecutionException has the real one
                return made.getCause() == cause ? made : made.initCause(cause);
            } catch (ReflectiveOperationException | IllegalStateException ignored) {
                // The next constructor may do.
            }
        }
        return cause;
    }

    /** A parameter that takes neither the message nor the cause gets zero or null. */
    private static Object argument(Class<?> parameter, String message, Throwable cause) {
        if (parameter == String.class) {
            return message;
        }
        return parameter.isInstance(cause) ? cause : Array.get(Array.newInstance(parameter, 1), 0);
    }
}
