package weir.jars;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.flink.util.UserCodeClassLoader;
import org.slf4j.LoggerFactory;

/**
 * The job's class loader as its functions and connectors see it, with the hooks that they register for its release. As on Flink, the
 * subtasks and attempts in one JVM share the loader and its hooks.
 */
final class ReleaseHooks implements UserCodeClassLoader {
    private final ClassLoader loader;
    private final Map<String, Runnable> hooks = new LinkedHashMap<>();

    ReleaseHooks(ClassLoader loader) {
        this.loader = loader;
    }

    @Override
    public ClassLoader asClassLoader() {
        return loader;
    }

    @Override
    public synchronized void registerReleaseHookIfAbsent(String name, Runnable hook) {
        hooks.putIfAbsent(name, hook);
    }

    /** Runs the hooks. One that fails is logged, and does not keep the others from running. */
    void run() {
        List<Map.Entry<String, Runnable>> all;
        synchronized (this) {
            all = new ArrayList<>(hooks.entrySet());
        }
        Thread.currentThread().setContextClassLoader(loader);
        for (var hook : all) {
            try {
                hook.getValue().run();
            } catch (Throwable e) {
                LoggerFactory.getLogger(ReleaseHooks.class).warn("the release hook \"{}\" has failed", hook.getKey(), e);
            }
        }
    }
}
