package weir.jars;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Implements Flink's wide interfaces, which differ between its releases, by the names of the few methods that are used. */
final class Answers {
    /** An answer that is computed from the arguments of a call. */
    interface Answer {
        Object to(Object[] arguments) throws Exception;
    }

    private Answers() {}

    /** Methods without an answer do what their default does, or else return nothing. */
    static <T> T of(Class<T> type, Map<String, Object> answers, Class<?>... moreTypes) {
        Class<?>[] types = Stream.concat(Stream.of(type), Stream.of(moreTypes)).toArray(Class<?>[]::new);
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), types, (self, method, args) -> {
            Object answer = answers.get(method.getName());
            if (answer != null) {
                return answer instanceof Answer computed ? computed.to(args) : answer;
            } else if (method.isDefault()) {
                return InvocationHandler.invokeDefault(self, method, args);
            }
            Class<?> result = method.getReturnType();
            return switch (method.getName()) {
                case "equals" -> self == args[0];
                case "hashCode" -> System.identityHashCode(self);
                case "toString" -> type.getSimpleName();
                default -> result == boolean.class ? Boolean.FALSE : result == Optional.class ? Optional.empty() : null;
            };
        }));
    }

    static Answer unsupported(String what) {
        return args -> {
            throw Refusal.unsupported(what);
        };
    }
}
