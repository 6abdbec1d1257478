package weir.worker;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.flink.table.annotation.ArgumentHint;
import org.apache.flink.table.annotation.DataTypeHint;
import org.apache.flink.table.annotation.FunctionHint;
import org.apache.flink.table.annotation.InputGroup;
import org.apache.flink.table.functions.AggregateFunction;
import org.apache.flink.table.functions.AsyncScalarFunction;
import org.apache.flink.table.functions.ScalarFunction;
import org.apache.flink.table.functions.TableAggregateFunction;
import org.apache.flink.table.functions.TableFunction;
import org.apache.flink.table.functions.UserDefinedFunction;

/** The class of a function: its kind, and the overload and the types for the arguments of a call. */
final class Definition {
    /** The flaws of an overload for some arguments, from the least to the worst. */
    private static final int VARYING = 1, ANY = 2, CAST = 4, SKIPS_NULL = 8;
    /** The distance of a parameter whose class is not the usual one for its type: more than that of any superclasses. */
    private static final int CONVERSION = 100;

    /** The types of one call. A parameter that the call leaves out is passed as null. */
    static final class Binding {
        List<Type> arguments = new ArrayList<>();
        Type result;
        Method method;
    }

    /** An overload. A parameter of the type null takes any argument. */
    private static final class Signature {
        final List<Type> parameters = new ArrayList<>();
        int optional;
        boolean varying;
        DataTypeHint output;
        Method method; // null for a hint on the class, which may apply to any method

        Type parameter(int i) {
            return parameters.get(Math.min(i, parameters.size() - 1));
        }

        /**
         * Returns how badly the arguments fit, or -1 if they do not. As in Flink, all casts are equally bad, and the first
         * overload wins a tie. Flink would not pass a nullable argument to a primitive, so that is the last choice.
         */
        int distance(List<Type> given) {
            if (given.size() < parameters.size() - (varying ? 1 : optional) || given.size() > parameters.size() && !varying) {
                return -1;
            }
            int flaws = varying ? VARYING : 0;
            for (int i = 0; i < given.size(); i++) {
                Type t = parameter(i);
                int cast = t == null ? 0 : Extraction.distance(given.get(i), t);
                if (cast < 0) {
                    return -1;
                }
                flaws |= t == null ? ANY : (cast > 0 ? CAST : 0) | (!t.nullable && given.get(i).nullable ? SKIPS_NULL : 0);
            }
            return (flaws & CAST) == 0 ? flaws : flaws & (CAST | SKIPS_NULL);
        }

        @Override
        public String toString() {
            return parameters.stream().map(t -> t == null ? "ANY" : t.toString()).collect(Collectors.joining(", ", "(", varying ? "...)" : ")"));
        }
    }

    final UserDefinedFunction function;
    final String kind;
    /** The number of parameters before the arguments: the accumulator, or the future of an asynchronous function. */
    final int leading;
    private final Class<?> owner;
    private final Map<Object, java.lang.reflect.Type> variables;
    private final List<Method> methods;

    Definition(String name) throws ReflectiveOperationException {
        try {
            owner = Class.forName(name, true, Thread.currentThread().getContextClassLoader());
        } catch (ClassNotFoundException e) {
            throw new Failure("there is no class %s: check its name, and name its jar with USING JAR", name);
        } catch (NoClassDefFoundError e) {
            String missing = String.valueOf(e.getMessage());
            if (!missing.matches("org/apache/flink/table/functions/\\w+Function")) {
                throw e;
            }
            throw new Failure("%s needs %s, a kind of function that Weir does not support: "
                    + "docs/python-java/java.md lists the supported ones", name, missing.substring(missing.lastIndexOf('/') + 1));
        }
        if (!UserDefinedFunction.class.isAssignableFrom(owner)) {
            throw new Failure("%s is no ScalarFunction, TableFunction or AggregateFunction of Flink", name);
        }
        try {
            function = (UserDefinedFunction) owner.getConstructor().newInstance();
        } catch (NoSuchMethodException | InstantiationException | IllegalAccessException e) {
            throw new Failure("%s must be a public class that is not abstract, with a public constructor without parameters", name);
        }
        boolean scalar = function instanceof ScalarFunction || function instanceof AsyncScalarFunction;
        kind = scalar ? "scalar" : function instanceof TableFunction ? "table" : function instanceof AggregateFunction ? "aggregate"
                : function instanceof TableAggregateFunction ? "table_aggregate" : null;
        if (kind == null) {
            throw new Failure("%s is a kind of function that Weir does not support", name);
        }
        leading = kind.endsWith("aggregate") || function instanceof AsyncScalarFunction ? 1 : 0;
        variables = Extraction.variables(owner, Map.of());
        String method = kind.endsWith("aggregate") ? "accumulate" : "eval";
        methods = methods(method);
        if (methods.isEmpty()) {
            throw new Failure("%s has no public method %s", name, method);
        }
    }

    List<Method> methods(String name) {
        return Arrays.stream(owner.getMethods())
                .filter(m -> m.getName().equals(name) && m.getParameterCount() >= leading && !Modifier.isStatic(m.getModifiers()))
                .filter(m -> !m.isBridge() || m.isVarArgs() || m.getDeclaringClass() == owner && !overloadedHere(m))
                // For @varargs, Scala adds a method with an array to the one with a Seq.
                .filter(m -> Arrays.stream(m.getParameterTypes()).skip(leading).noneMatch(c -> c.getName().matches("scala\\..*\\.Seq")))
                .sorted(Comparator.comparing(Method::toString))
                .collect(Collectors.toList());
    }

    /** Tells a bridge to a generic method from the one that makes the method of a package-private superclass public. */
    private boolean overloadedHere(Method bridge) {
        return Arrays.stream(owner.getDeclaredMethods())
                .anyMatch(m -> !m.isBridge() && m.getName().equals(bridge.getName()) && m.getParameterCount() == bridge.getParameterCount());
    }

    boolean infersTypes() {
        return Arrays.stream(owner.getMethods())
                .anyMatch(m -> m.getName().equals("getTypeInference") && !m.getDeclaringClass().getName().startsWith("org.apache.flink.table.f"));
    }

    Binding bind(List<Type> given, List<?> constants) {
        if (infersTypes()) {
            Binding binding = Inference.bind(function, given, constants);
            return adapted(binding, methodFor(methods, binding.arguments), given);
        }
        List<Signature> signatures = signatures();
        Signature best = signatures.stream().filter(s -> s.distance(given) >= 0).min(Comparator.comparing(s -> s.distance(given)))
                .orElseThrow(() -> new Failure("it cannot be called with %s: it takes %s", list(given),
                        signatures.stream().map(Signature::toString).collect(Collectors.joining(" or "))));
        Binding binding = new Binding();
        for (int i = 0; i < given.size(); i++) {
            binding.arguments.add(best.parameter(i) == null ? given.get(i) : withPrecisionOf(given.get(i), best.parameter(i)));
        }
        Method method = best.method != null ? best.method : methodFor(methods, binding.arguments);
        binding.result = result(method, best.output);
        return adapted(binding, method, given);
    }

    static String list(List<Type> types) {
        return types.stream().map(Type::toString).collect(Collectors.joining(", ", "(", ")"));
    }

    private static Type withPrecisionOf(Type given, Type parameter) {
        Type t = parameter.copy();
        if (t.anyPrecision && (t.kind != Type.Kind.DECIMAL || given.kind == t.kind) && given.kind != Type.Kind.NULL) {
            t.precision = given.precision;
            t.scale = given.scale;
        }
        t.parts = new ArrayList<>(t.parts);
        for (int i = 0; i < given.parts.size(); i++) {
            t.parts.set(i, withPrecisionOf(given.parts.get(i), t.parts.get(i)));
        }
        return t;
    }

    /** Gives the arguments the classes of the method's parameters. A call is skipped for a NULL that a primitive cannot hold. */
    private Binding adapted(Binding binding, Method method, List<Type> given) {
        binding.method = method;
        for (int i = 0; i < given.size(); i++) {
            Type t = Extraction.bridge(binding.arguments.get(i), parameterType(method, i), variables);
            binding.arguments.set(i, t = t.nullable(!t.java.isPrimitive()));
            if (!t.nullable && given.get(i).nullable || kind.equals("aggregate")) {
                binding.result = binding.result.nullable(true);
            }
        }
        return binding;
    }

    private java.lang.reflect.Type parameterType(Method method, int argument) {
        int last = method.getParameterCount() - 1;
        java.lang.reflect.Type t = method.getParameters()[Math.min(leading + argument, last)].getParameterizedType();
        return method.isVarArgs() && leading + argument >= last ? Extraction.part(t, 0, variables) : t;
    }

    /** Returns the method whose parameters are closest to the classes of the arguments. */
    Method methodFor(List<Method> candidates, List<Type> arguments) {
        Method best = null;
        int least = Integer.MAX_VALUE;
        for (Method m : candidates) {
            int count = m.getParameterCount() - leading;
            if (m.isVarArgs() ? arguments.size() < count - 1 : arguments.size() != count) {
                continue;
            }
            int distance = m.isVarArgs() ? 1 : 0;
            for (int i = 0; i < arguments.size() && distance >= 0; i++) {
                Class<?> wanted = Extraction.boxed(Extraction.raw(parameterType(m, i), variables));
                Class<?> has = Extraction.boxed(arguments.get(i).java);
                distance = wanted == has ? distance : wanted.isAssignableFrom(has) ? distance + 2
                        : Values.supports(arguments.get(i), wanted) ? distance + CONVERSION : -1;
            }
            if (distance >= 0 && distance < least) {
                best = m;
                least = distance;
            }
        }
        if (best == null) {
            throw new Failure("%s has no method %s for %s", owner.getName(), candidates.get(0).getName(), list(arguments));
        }
        return best;
    }

    private static boolean isSet(DataTypeHint hint) {
        return hint != null && (!hint.value().isEmpty() || hint.bridgedTo() != void.class || hint.defaultDecimalPrecision() >= 0);
    }

    private static boolean hasInput(FunctionHint hint) {
        DataTypeHint[] input = hint.input();
        return hint.argument().length + hint.arguments().length > 0 || input.length != 1 || isSet(input[0])
                || input[0].inputGroup() == InputGroup.ANY;
    }

    private List<Signature> signatures() {
        List<Signature> all = new ArrayList<>();
        List<FunctionHint> global = new ArrayList<>();
        for (Class<?> c = owner; c != null; c = c.getSuperclass()) {
            global.addAll(List.of(c.getDeclaredAnnotationsByType(FunctionHint.class)));
        }
        DataTypeHint output = outputOf(global, null);
        global.stream().filter(Definition::hasInput).forEach(hint -> all.add(ofHint(hint, output, null)));
        boolean declared = !all.isEmpty();
        for (Method method : methods) {
            List<FunctionHint> hints = List.of(method.getAnnotationsByType(FunctionHint.class));
            DataTypeHint own = outputOf(hints, output);
            hints.stream().filter(Definition::hasInput).forEach(hint -> all.add(ofHint(hint, own, method)));
            if (!declared && hints.stream().noneMatch(Definition::hasInput)) {
                all.add(ofMethod(method, own));
            }
        }
        return all;
    }

    private static DataTypeHint outputOf(List<FunctionHint> hints, DataTypeHint otherwise) {
        return hints.stream().filter(h -> !hasInput(h)).map(FunctionHint::output).filter(Definition::isSet).findFirst().orElse(otherwise);
    }

    private Type parameter(java.lang.reflect.Type t, DataTypeHint hint) {
        return hint != null && hint.inputGroup() == InputGroup.ANY ? null : Extraction.of(t, hint, variables, true);
    }

    private Signature ofHint(FunctionHint hint, DataTypeHint output, Method method) {
        Signature s = new Signature();
        ArgumentHint[] arguments = hint.arguments().length > 0 ? hint.arguments() : hint.argument();
        for (ArgumentHint argument : arguments) {
            s.parameters.add(parameter(Object.class, argument.type()));
            s.optional = argument.isOptional() ? s.optional + 1 : 0;
        }
        for (DataTypeHint input : arguments.length > 0 ? new DataTypeHint[0] : hint.input()) {
            s.parameters.add(parameter(Object.class, input));
        }
        s.varying = hint.isVarArgs() && !s.parameters.isEmpty();
        s.output = isSet(hint.output()) ? hint.output() : output;
        s.method = method == null && s.optional > 0 ? methodFor(methods, s.parameters) : method;
        return s;
    }

    private Signature ofMethod(Method method, DataTypeHint output) {
        Signature s = new Signature();
        for (int i = 0; i < method.getParameterCount() - leading; i++) {
            Parameter p = method.getParameters()[leading + i];
            ArgumentHint argument = p.getAnnotation(ArgumentHint.class);
            DataTypeHint hint = argument != null ? argument.type() : p.getAnnotation(DataTypeHint.class);
            java.lang.reflect.Type t = parameterType(method, i);
            // The hint of a varying parameter may name the array or its element.
            if (p.isVarArgs() && hint != null && hint.value().matches("(?is)\\s*ARRAY.*") && !Extraction.raw(t, variables).isArray()) {
                s.parameters.add(parameter(p.getParameterizedType(), hint).parts.get(0));
            } else {
                s.parameters.add(parameter(t, hint));
            }
            s.optional = argument != null && argument.isOptional() ? s.optional + 1 : 0;
        }
        s.varying = method.isVarArgs();
        s.output = output;
        s.method = method;
        return s;
    }

    private Type result(Method method, DataTypeHint output) {
        DataTypeHint hint = output != null ? output : method.getAnnotation(DataTypeHint.class);
        for (Class<?> c = owner; c != null && hint == null; c = c.getSuperclass()) {
            hint = c.getAnnotation(DataTypeHint.class);
        }
        java.lang.reflect.Type t = method.getGenericReturnType();
        if (function instanceof AsyncScalarFunction) {
            t = Extraction.part(method.getGenericParameterTypes()[0], 0, variables);
        } else if (!kind.equals("scalar")) {
            t = (kind.equals("table") ? TableFunction.class : kind.equals("aggregate") ? AggregateFunction.class
                    : TableAggregateFunction.class).getTypeParameters()[0];
        }
        return Extraction.of(t, hint, variables, false);
    }
}
