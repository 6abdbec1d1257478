package weir.jars;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.apache.flink.api.common.cache.DistributedCache;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.PipelineOptions;
import org.apache.flink.core.fs.FileStatus;
import org.apache.flink.core.fs.Path;
import org.apache.flink.runtime.io.disk.iomanager.IOManager;
import org.apache.flink.runtime.io.disk.iomanager.IOManagerAsync;
import org.apache.flink.util.InstantiationUtil;

/** The zip file that goes to the workers beside the jar: the serialized Graph, and the cached files. */
final class Bundle {
    private static final String GRAPH = "graph";

    final ClassLoader loader;
    final ReleaseHooks hooks;
    final File dir;
    /** Whether the job restarts for as long as an outage lasts. On Flink, a program without checkpoints would fail at once. */
    volatile boolean outlastsOutages = true;
    private FlinkSavepoint savepoint;
    private IOManager spilling;
    private Graph shared;

    /** Unpacks a bundle into dir. */
    Bundle(File zip, File dir, ClassLoader loader) throws IOException {
        this.dir = dir;
        this.loader = loader;
        hooks = new ReleaseHooks(loader);
        try (ZipFile entries = new ZipFile(zip)) {
            for (ZipEntry entry : Collections.list(entries.entries())) {
                var to = new File(dir, entry.getName()).toPath();
                Files.createDirectories(entry.isDirectory() ? to : to.getParent());
                if (!entry.isDirectory()) {
                    Files.copy(entries.getInputStream(entry), to);
                }
            }
        }
    }

    /** Each call returns new functions and serializers, which no other subtask shares. */
    Graph graph() throws IOException, ClassNotFoundException {
        Graph graph = InstantiationUtil.deserializeObject(Files.readAllBytes(new File(dir, GRAPH).toPath()), loader);
        outlastsOutages = !JobSettings.hasNodeInterval(graph.settings());
        return graph;
    }

    /** Is graph() for a subtask. The other chains are shared, because reading all for each subtask would take quadratic time. */
    synchronized Graph graph(int vertex) throws IOException, ClassNotFoundException {
        shared = shared == null ? graph() : shared;
        List<List<Graph.Step>> chains = new ArrayList<>(shared.chains());
        chains.set(vertex, InstantiationUtil.clone(new ArrayList<>(chains.get(vertex)), loader));
        return new Graph(shared.name(), shared.id(), InstantiationUtil.clone(shared.config(), loader), shared.settings().clone(), chains,
            shared.files(), shared.savepoint());
    }

    /** Returns null unless the job starts from a savepoint of Flink. fresh says that it has no checkpoint of Weir yet. */
    synchronized FlinkSavepoint savepoint(Graph graph, boolean fresh) throws IOException {
        if (!fresh || graph.savepoint() == null) {
            savepoint = null;
        } else if (savepoint == null) {
            savepoint = new FlinkSavepoint(graph.savepoint(), loader);
        }
        return savepoint;
    }

    /** Its files are removed with the directory of the JVM. */
    synchronized IOManager spilling() {
        if (spilling == null) {
            spilling = new IOManagerAsync(dir.getParent());
        }
        return spilling;
    }

    Map<String, Future<Path>> cachedFiles(Graph graph) {
        Map<String, Future<Path>> files = new HashMap<>();
        for (Graph.CachedFile cached : graph.files()) {
            File file = new File(dir, cached.path());
            file.setExecutable(cached.executable() || file.isDirectory());
            files.put(cached.name(), CompletableFuture.completedFuture(Path.fromLocalFile(file)));
        }
        return files;
    }

    static List<Graph.CachedFile> addFiles(ZipOutputStream zip, Configuration settings) {
        List<Graph.CachedFile> files = new ArrayList<>();
        for (var file : DistributedCache.parseCachedFilesFromString(settings.getOptional(PipelineOptions.CACHED_FILES).orElse(List.of()))) {
            Path from = new Path(file.f1.filePath);
            String path = files.size() + "/" + from.getName();
            try {
                add(zip, from, path);
            } catch (IOException e) {
                throw new Refusal("cannot read the cached file \"" + file.f0 + "\": " + e.getMessage());
            }
            files.add(new Graph.CachedFile(file.f0, path, Boolean.TRUE.equals(file.f1.isExecutable)));
        }
        return files;
    }

    private static void add(ZipOutputStream zip, Path from, String path) throws IOException {
        if (from.getFileSystem().getFileStatus(from).isDir()) {
            zip.putNextEntry(new ZipEntry(path + "/"));
            for (FileStatus child : from.getFileSystem().listStatus(from)) {
                add(zip, child.getPath(), path + "/" + child.getPath().getName());
            }
            return;
        }
        zip.putNextEntry(new ZipEntry(path));
        try (InputStream in = from.getFileSystem().open(from)) {
            in.transferTo(zip);
        }
    }

    static void addGraph(ZipOutputStream zip, Graph graph) throws IOException {
        zip.putNextEntry(new ZipEntry(GRAPH));
        zip.write(InstantiationUtil.serializeObject(graph));
    }
}
