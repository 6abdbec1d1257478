package weir.jars;

import java.io.File;
import java.io.InputStream;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import org.apache.flink.configuration.ConfigConstants;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.fs.FileSystem;
import org.apache.flink.core.plugin.PluginUtils;
import org.apache.flink.util.FileUtils;

/**
 * The JVM of one job in one process of Weir. Each byte on standard input asks for a session: a connection to Weir's socket, served by a
 * thread of its own. The JVM ends with its standard input, so it never outlives Weir's process.
 */
public final class Main {
    /** How long hooks may delay the end of the JVM, in milliseconds. Weir kills it after exitTime in jvm.go, which is longer. */
    private static final long HOOK_MILLIS = 4000;

    /** The JVM's private directory, which is removed when it ends. */
    static File dir;
    private static boolean hasFileSystems;

    private Main() {}

    /** The arguments are a private directory that has the socket, the job's jars in one line each and, for a worker, its Bundle. */
    public static void main(String[] args) throws Exception {
        dir = new File(args[0]);
        InputStream requests = System.in;
        System.setIn(InputStream.nullInputStream());
        ClassLoader loader = JobClasses.loader(args[1].lines().toList(), dir);
        Bundle bundle = args.length > 2 ? new Bundle(new File(args[2]), new File(dir, "bundle"), loader) : null;
        try {
            while (requests.read() >= 0) {
                SocketChannel socket = SocketChannel.open(UnixDomainSocketAddress.of(new File(dir, "socket").toPath()));
                Wire wire = new Wire(socket.setOption(StandardSocketOptions.SO_SNDBUF, Protocol.SOCKET_BYTES));
                Thread session = new Thread(() -> serve(wire, loader, args[1], bundle), "weir-session");
                session.setContextClassLoader(loader);
                session.start();
            }
        } finally {
            exit(bundle);
        }
    }

    /** Runs the job's release hooks and then the JVM's shutdown hooks, but ends the JVM in time whatever they do. */
    private static void exit(Bundle bundle) throws InterruptedException {
        try {
            new Thread(() -> {
                if (bundle != null) {
                    bundle.hooks.run();
                }
                cleanUp();
                System.exit(0);
            }, "weir-exit").start();
            Thread.sleep(HOOK_MILLIS);
            System.err.println("WARN the job's release hooks or shutdown hooks have not returned within " + HOOK_MILLIS + " ms");
        } finally {
            cleanUp();
            Runtime.getRuntime().halt(0);
        }
    }

    private static void cleanUp() {
        FileUtils.deleteDirectoryQuietly(dir); // Weir cannot if it was killed
        System.out.flush();
    }

    /** Configures Flink's file systems once, with those of the jar and of the folder FLINK_PLUGINS_DIR. */
    static synchronized void initializeFileSystems(Configuration settings) {
        if (!hasFileSystems) {
            boolean plugins = System.getenv(ConfigConstants.ENV_FLINK_PLUGINS_DIR) != null;
            FileSystem.initialize(settings, plugins ? PluginUtils.createPluginManagerFromRootFolder(settings) : null);
            hasFileSystems = true;
        }
    }

    /** The first request says what the session is for. A failure is its last reply, and is sent before any cleanup that may hang. */
    private static void serve(Wire wire, ClassLoader loader, String jar, Bundle bundle) {
        Session session = null;
        try {
            for (Wire.Request request = wire.read(); request != null; request = wire.read()) {
                if (session == null) {
                    session = switch (request.op()) {
                        case Protocol.OP_MAIN -> new Client(wire, loader, jar);
                        case Protocol.OP_LISTEN -> new Requests.Listener(wire);
                        case Protocol.OP_EXPORT -> new Export(wire, loader);
                        case Protocol.OP_START -> new Coordinators(wire, bundle);
                        case Protocol.OP_LOOKUP -> new SqlLookup(wire, bundle);
                        default -> new Subtask(wire, bundle);
                    };
                }
                session.handle(request.op(), request.body());
            }
        } catch (Throwable e) {
            wire.fail(e, bundle == null || bundle.outlastsOutages);
        }
        try {
            if (session != null) {
                session.close();
            }
        } catch (Throwable e) {
            System.err.println("an operator did not close cleanly: " + e);
        } finally {
            wire.close();
        }
    }
}
