package weir.jars;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.flink.api.common.JobID;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.DeploymentOptions;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.streaming.api.graph.StreamGraph;
import org.apache.flink.util.ExceptionUtils;

/** Calls the main method of a jar. Each call that the program makes to Weir answers the pending request, and waits for ANSWER. */
final class Client implements Session {
    /** The only one of a client's JVM. */
    static volatile Client current;

    /** body is null when the main method has ended. */
    private record Call(DataOutputSerializer body, CompletableFuture<DataInputDeserializer> answer) {}

    final ClassLoader loader;
    final String jar;
    final Configuration settings = new Configuration();
    /** Whether the program is only checked. It is set before that starts. */
    boolean checks;
    private final Wire wire;
    /** Only the session's thread uses the wire, because an interrupt would close it. */
    private final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();
    private File dir;
    /** The first refusal, which counts even if the program catches it. */
    private volatile Refusal refused;

    Client(Wire wire, ClassLoader loader, String jars) {
        jar = jars.lines().findFirst().orElseThrow();
        jars.lines().skip(1).forEach(SqlConnectors.LIBRARIES::add);
        this.wire = wire;
        this.loader = loader;
    }

    @Override
    public void handle(int op, DataInputDeserializer in) throws Exception {
        var request = Protocol.MainRequest.read(in);
        Method main = mainMethod(request.mainClass());
        dir = new File(request.dir());
        checks = request.check();
        settings.set(DeploymentOptions.ATTACHED, !request.detached());
        String[] args = request.arguments().toArray(String[]::new);
        request.settings().forEach(setting -> settings.setString(setting.key(), setting.value()));
        JobSettings.addDefaults(settings);
        current = this;
        Main.initializeFileSystems(settings);
        ContextEnvironment.install();
        Release.install(this);
        FutureTask<Object> program = new FutureTask<>(() -> main.invoke(null, (Object) args));
        new Thread(() -> {
            program.run();
            calls.add(new Call(null, null));
        }, "main").start();
        for (Call call = calls.take(); call.body != null; call = calls.take()) {
            wire.done(call.body);
            call.answer.complete(wire.answer());
        }
        System.out.flush();
        if (refused != null) {
            throw refused;
        }
        try {
            program.get();
        } catch (ExecutionException e) {
            throw explained(ExceptionUtils.stripException(e.getCause(), InvocationTargetException.class));
        }
        wire.done(Wire.buffer());
    }

    @Override
    public void close() {}

    private Method mainMethod(String name) throws Exception {
        try {
            Method main = Class.forName(name, false, loader).getMethod("main", String[].class);
            if (!Modifier.isStatic(main.getModifiers())) {
                throw new NoSuchMethodException();
            }
            main.setAccessible(true);
            return main;
        } catch (ClassNotFoundException e) {
            throw new Refusal("the jar has no class " + name);
        } catch (NoSuchMethodException e) {
            throw new Refusal("class " + name + " has no method public static void main(String[])");
        } catch (LinkageError e) {
            throw explained(e);
        }
    }

    private static Exception explained(Throwable failure) {
        String missing = ExceptionUtils.findThrowable(failure,
            e -> e instanceof NoClassDefFoundError || e instanceof ClassNotFoundException || e instanceof NoSuchMethodError)
            .map(Throwable::getMessage).orElse("").replace('/', '.');
        if (missing.startsWith("org.apache.flink.table.planner.")) {
            return Refusal.unsupported("the classes of Flink's planner");
        } else if (missing.startsWith("org.apache.flink.datastream.")) {
            return Refusal.unsupported("the DataStream API V2");
        } else if (missing.contains("org.apache.flink.") || missing.startsWith("scala.")) {
            return new Refusal("neither the jar nor the SDK of Flink " + Release.NAME + " has " + missing + ": add its library with -C, "
                + "or name the release that the jar was built for with -D weir.jar.flink-version=RELEASE");
        }
        if (failure instanceof Error error) {
            throw error;
        }
        return failure instanceof Exception e ? e : new Exception(failure);
    }

    synchronized Refusal refuse(Refusal refusal) {
        if (refused == null) {
            refused = refusal;
        }
        return refusal;
    }

    /** Any thread may make a call. The IOException has Weir's error. */
    byte[] call(int kind, int job, Wire.Writer arguments) throws IOException {
        Call call = new Call(Wire.buffer(), new CompletableFuture<>());
        call.body.writeByte(kind);
        call.body.writeInt(job);
        arguments.write(call.body);
        System.out.flush();
        calls.add(call);
        DataInputDeserializer answer = call.answer.join();
        if (!answer.readBoolean()) {
            throw new IOException(Wire.readText(answer));
        }
        return Wire.readBytes(answer);
    }

    JobClient submit(StreamGraph graph, Configuration jobSettings) throws Exception {
        JobID id = new JobID();
        Planner planner = new Planner(graph, jobSettings, loader);
        byte[] job;
        try {
            job = planner.plan(id, new File(dir, id + ".zip"));
        } catch (Refusal e) {
            throw refuse(e);
        }
        DataInputDeserializer started = new DataInputDeserializer(call(Protocol.CALL_SUBMIT, 0, out -> out.write(job)));
        int number = started.readInt();
        String given = Wire.readText(started);
        return new RunningJob(this, number, given.isEmpty() ? id : JobID.fromHexString(given), planner.collectors).asJobClient();
    }
}
