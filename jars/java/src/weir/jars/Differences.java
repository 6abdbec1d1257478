package weir.jars;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.apache.commons.io.FileUtils;
import org.apache.commons.lang3.ClassUtils;
import org.apache.flink.runtime.jobgraph.JobType;
import org.apache.flink.shaded.asm9.org.objectweb.asm.ClassReader;
import org.apache.flink.shaded.asm9.org.objectweb.asm.tree.ClassNode;
import org.apache.flink.shaded.asm9.org.objectweb.asm.tree.MethodInsnNode;
import org.apache.flink.streaming.api.graph.StreamGraph;
import org.apache.flink.streaming.api.graph.StreamNode;

/** Prints, for "weir check", how a job would differ from its run on Flink. */
final class Differences {
    private static final String FLINK = "org/apache/flink/";
    /** How many classes a finding names. */
    private static final int EXAMPLES = 3;

    /** The classes that each finding is about. */
    private final Map<String, Set<String>> findings = new TreeMap<>();
    private final ClassLoader loader;

    private Differences(ClassLoader loader) {
        this.loader = loader;
    }

    /** Does nothing unless the job is only checked. */
    static void print(StreamGraph graph, ClassLoader loader) throws IOException {
        if (!Client.current.checks) {
            return;
        }
        System.out.println("SDK: Flink " + Release.NAME);
        ofGraph(graph, loader).forEach(text -> System.out.println("differs: " + text));
        Differences found = new Differences(loader);
        for (URL url : ((URLClassLoader) loader).getURLs()) {
            if (FileUtils.toFile(url).isFile()) {
                found.scan(FileUtils.toFile(url));
            }
        }
        found.findings.forEach((text, classes) -> System.out.println(text + ", in "
            + String.join(", ", classes.stream().limit(EXAMPLES).toList())
            + (classes.size() > EXAMPLES ? " and " + (classes.size() - EXAMPLES) + " more" : "")));
    }

    private static List<String> ofGraph(StreamGraph graph, ClassLoader loader) {
        List<String> all = new ArrayList<>();
        var nodes = graph.getStreamNodes().stream().filter(node -> node.getOperatorFactory() != null).toList();
        // Weir sets the placeholder NODE_INTERVAL if a streaming program has not enabled checkpoints itself.
        boolean enablesCheckpoints = graph.getCheckpointConfig().getCheckpointInterval() != JobSettings.NODE_INTERVAL;
        if (graph.getJobType() == JobType.BATCH) {
            all.add("in the BATCH mode all operators run at the same time, and a restart repeats the whole job");
        } else if (enablesCheckpoints) {
            all.add("any failure restarts the whole job, not only its region");
        } else if (nodes.stream().noneMatch(node -> Support.selects(node, loader))) {
            // A job with an InputSelectable operator is excluded because it gets no periodic checkpoints, as on Flink.
            all.add("the program enables no checkpoints, but Weir takes them, and sinks commit with them");
        }
        for (StreamNode node : nodes) {
            String in = ", in \"" + node.getOperatorName() + "\"";
            if (MasterHook.of(node) != null) {
                all.add("a master hook that fails restarts the job, where Flink would abort the checkpoint" + in);
            } else if (node.getOperatorFactory().getStreamOperatorClass(loader).getSimpleName().equals("GlobalCommitterOperator")) {
                all.add("a sink with a global committer commits in one subtask" + in);
            }
        }
        return all;
    }

    /** Skips the jar's copies of the SDK's classes, which are never loaded. */
    private void scan(File jar) throws IOException {
        try (ZipFile zip = new ZipFile(jar)) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                String name = entry.getName();
                if (name.endsWith(".class") && !name.startsWith("META-INF/") && ClassLoader.getSystemResource(name) == null) {
                    scan(name, zip.getInputStream(entry).readAllBytes());
                }
            }
        }
    }

    private void scan(String file, byte[] code) {
        if (!new String(code, StandardCharsets.ISO_8859_1).contains(FLINK)) {
            return;
        }
        ClassNode type = new ClassNode();
        try {
            new ClassReader(code).accept(type, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
        } catch (RuntimeException e) {
            add("not checked: bytecode that is damaged or too new", file);
            return;
        }
        String userClass = type.name.replace('/', '.');
        type.interfaces.forEach(implemented -> note(implemented, "", userClass));
        List<Class<?>> inherited = interfaces(userClass);
        for (var method : type.methods) {
            inherited.forEach(implemented -> note(implemented.getName().replace('.', '/'), "#" + method.name, userClass));
            for (var step : method.instructions) {
                if (step instanceof MethodInsnNode call) {
                    note(call.owner, "#" + call.name, userClass);
                }
            }
        }
    }

    private List<Class<?>> interfaces(String name) {
        try {
            return ClassUtils.getAllInterfaces(Class.forName(name, false, loader));
        } catch (ClassNotFoundException | LinkageError | SecurityException e) { // so the job cannot use it either
            return List.of();
        }
    }

    /**
     * Records a finding if Weir refuses or ignores a type or method of Flink. userClass is the class in the job's jar
     * that implements or calls it. member is "#method", or empty for the type itself.
     */
    private void note(String type, String member, String userClass) {
        String name = Contracts.name(type) + member;
        Contracts.Rule rule = type.startsWith(FLINK) ? Contracts.RULES.get(name) : null;
        if (rule != null) {
            switch (rule.verdict()) {
                case REFUSED -> add("refused if used: " + rule.reason(), userClass);
                case UNAVAILABLE -> add("refused if used: " + name, userClass);
                case IGNORED -> add("ignored: " + rule.reason(), userClass);
                default -> { }
            }
        }
    }

    private void add(String finding, String userClass) {
        findings.computeIfAbsent(finding, text -> new TreeSet<>()).add(userClass);
    }
}
