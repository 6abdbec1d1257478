package weir.worker;

import java.io.File;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.table.functions.FunctionContext;

/** The worker for Java and Scala functions. docs/internals/worker-protocol.md defines its protocol. Its arguments are the user's jars. */
public final class Main {
    private static final int PROTOCOL = 1;
    private static final int HEADER = 9;
    private static final int DESCRIBE = 1, BIND = 2, OPEN = 3, EVALUATE = 4, ACCUMULATE = 5, VALUE = 6, RUNNING = 8;
    private static final int REPLY = 0, ERROR = 255;
    private static final String PARAMETERS = "pipeline.global-job-parameters";

    private final Map<Integer, Instance> instances = new LinkedHashMap<>();
    private final Output out = new Output();

    private Main() {}

    public static void main(String[] jars) throws IOException {
        List<URL> path = new ArrayList<>();
        for (String jar : jars) {
            path.add(new File(jar).toURI().toURL());
        }
        // Flink's classes that the worker uses come before the user's jars, and the others after them.
        path.add(new URL("jar:" + Main.class.getProtectionDomain().getCodeSource().getLocation() + "!/fallback/"));
        // A thread dump lists this thread last, where the failure of a function that hangs shows it.
        Thread thread = new Thread(null, new Main()::run, "function", 8 << 20);
        thread.setContextClassLoader(new URLClassLoader(path.toArray(new URL[0]), Main.class.getClassLoader()));
        thread.start();
    }

    private void run() {
        int status = 0;
        try (InputStream requests = new FileInputStream("/dev/fd/3"); OutputStream replies = new FileOutputStream("/dev/fd/4")) {
            serve(requests, replies);
            for (Instance instance : instances.values()) {
                instance.function.close();
            }
        } catch (Throwable e) {
            e.printStackTrace();
            status = 1;
        }
        System.out.flush();
        System.exit(status); // threads of the function must not keep the process alive
    }

    private void serve(InputStream requests, OutputStream replies) throws IOException {
        begin(REPLY);
        json(Map.of("protocol", PROTOCOL));
        ByteBuffer header = ByteBuffer.allocate(HEADER).order(ByteOrder.LITTLE_ENDIAN);
        for (byte[] body = new byte[0]; ; ) {
            replies.write(out.buffer.putInt(0, out.size() - HEADER).array(), 0, out.size());
            if (requests.readNBytes(header.array(), 0, HEADER) < HEADER) {
                return;
            }
            int size = header.getInt(0);
            body = body.length < size ? new byte[size] : body;
            if (requests.readNBytes(body, 0, size) < size) {
                return;
            }
            try {
                begin(REPLY);
                answer(header.get(4), header.getInt(5), ByteBuffer.wrap(body, 0, size).order(ByteOrder.LITTLE_ENDIAN));
            } catch (Throwable e) {
                begin(ERROR);
                json(failure(e instanceof InvocationTargetException ? e.getCause() : e));
            }
        }
    }

    private void begin(int operation) {
        out.clear();
        out.u32(0);
        out.u8(operation);
        out.u32(0);
    }

    private void json(Object value) {
        out.bytes(Json.write(value).getBytes(StandardCharsets.UTF_8));
    }

    private void answer(int operation, int handle, ByteBuffer in) throws Throwable {
        if (operation == EVALUATE) {
            instances.get(handle).evaluate(in, out);
        } else if (operation == ACCUMULATE || operation == RUNNING) {
            instances.get(handle).accumulate(in, out, operation == RUNNING);
        } else if (operation == VALUE) {
            instances.get(handle).value(in, out);
        } else if (operation == DESCRIBE || operation == BIND || operation == OPEN) {
            Map<String, Object> request = Json.parse(new String(in.array(), 0, in.limit(), StandardCharsets.UTF_8));
            Definition definition = new Definition((String) Json.object(request.get("function")).get("class"));
            if (operation == DESCRIBE) {
                json(Map.of("kind", definition.kind, "volatile", !definition.function.isDeterministic(), "running", true,
                        "retracts", !definition.methods("retract").isEmpty(), "constants", definition.infersTypes()));
            } else if (operation == BIND) {
                bind(definition, request);
            } else {
                open(definition, request, handle);
            }
        } else {
            throw new Failure("the Java worker has no operation %d", operation);
        }
    }

    /** The choice is the call itself, from which open derives the same binding. */
    private void bind(Definition definition, Map<String, Object> request) {
        List<Object> given = Json.list(request.get("arguments")).stream().map(t -> Json.object(t).get("sql")).collect(Collectors.toList());
        Map<String, Object> choice = new LinkedHashMap<>();
        choice.put("arguments", given);
        choice.put("constants", Json.list(request.get("constants")));
        Definition.Binding binding = binding(definition, choice);
        choice.put("signature", signature(binding));
        json(Map.of("arguments", binding.arguments.stream().map(Type::toString).collect(Collectors.toList()),
                "result", binding.result.toString(), "choice", Json.write(choice)));
    }

    private static String signature(Definition.Binding binding) {
        return Definition.list(binding.arguments) + " to " + binding.result;
    }

    private static Definition.Binding binding(Definition definition, Map<String, Object> choice) {
        List<Type> given = Json.list(choice.get("arguments")).stream().map(sql -> Type.parse((String) sql)).collect(Collectors.toList());
        return definition.bind(given, Json.list(choice.get("constants")));
    }

    private void open(Definition definition, Map<String, Object> request, int handle) throws Exception {
        Map<String, Object> choice = Json.parse((String) request.get("choice"));
        Definition.Binding binding = binding(definition, choice);
        if (!signature(binding).equals(choice.get("signature"))) {
            throw new Failure("the job was planned for %s, and the class now maps %s: submit it again", choice.get("signature"),
                    signature(binding));
        }
        Instance instance = new Instance(definition, binding);
        Map<String, Object> context = Json.object(request.get("context"));
        definition.function.open(new FunctionContext(new Task(context), parameters(Json.object(context.get("settings")))));
        instances.put(handle, instance);
    }

    /** Reads the job's parameters, which are one setting of the form "a:1,b:2", or one setting each. */
    private static Map<String, String> parameters(Map<String, Object> settings) {
        Map<String, String> all = new HashMap<>();
        String pairs = ((String) settings.getOrDefault(PARAMETERS, "")).trim().replaceAll("(?s)^\\{(.*)}$", "$1");
        for (String pair : split(pairs, ',', Integer.MAX_VALUE)) {
            List<String> parts = split(unquoted(pair), ':', 2);
            if (parts.size() == 2) {
                all.put(unquoted(parts.get(0)), unquoted(parts.get(1)));
            }
        }
        settings.forEach((key, value) -> {
            if (key.startsWith(PARAMETERS + ".")) {
                all.put(key.substring(PARAMETERS.length() + 1), (String) value);
            }
        });
        return all;
    }

    private static List<String> split(String text, char separator, int most) {
        List<String> parts = new ArrayList<>();
        int start = 0;
        char quote = 0;
        for (int i = 0; i < text.length() && parts.size() + 1 < most; i++) {
            char c = text.charAt(i);
            if (c == quote || quote == 0 && (c == '\'' || c == '"')) {
                quote = quote == 0 ? c : 0;
            } else if (quote == 0 && c == separator) {
                parts.add(text.substring(start, i));
                start = i + 1;
            }
        }
        parts.add(text.substring(start));
        return parts;
    }

    private static String unquoted(String text) {
        text = text.trim();
        String quote = text.matches("'(?:[^']|'')*'|\"(?:[^\"]|\"\")*\"") ? text.substring(0, 1) : "";
        return quote.isEmpty() ? text : text.substring(1, text.length() - 1).replace(quote + quote, quote);
    }

    /** Returns the reply for an exception: its stack trace without the worker's own frames. */
    private static Map<String, Object> failure(Throwable e) {
        if (e instanceof Failure || e instanceof ValidationException) {
            return Map.of("message", String.valueOf(e.getMessage()), "permanent", true);
        }
        StringWriter trace = new StringWriter();
        e.printStackTrace(new PrintWriter(trace));
        String message = trace.toString().lines()
                .filter(line -> !line.matches("\tat (weir\\.worker|java\\.base/(java\\.lang\\.(Thread|Class|reflect)|jdk\\.internal))\\b.*"))
                .limit(200).collect(Collectors.joining("\n"));
        if (e instanceof UnsupportedClassVersionError) {
            message += "\nSet env.java.home to a newer Java.";
        } else if (e instanceof NoClassDefFoundError || e instanceof IncompatibleClassChangeError || e instanceof TypeNotPresentException) {
            message += e.toString().matches("(?s).*org.apache.flink.*")
                    ? "\nWeir has only a part of Flink's classes: docs/python-java/java.md lists them."
                    : "\nAdd the jar with that class to USING JAR. A function in Scala needs scala-library.";
        }
        return Map.of("message", message, "permanent", e instanceof LinkageError || e instanceof TypeNotPresentException);
    }
}
