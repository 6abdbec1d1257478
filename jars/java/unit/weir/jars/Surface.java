package weir.jars;

import java.io.File;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.zip.ZipFile;
import org.apache.flink.shaded.asm9.org.objectweb.asm.ClassReader;
import org.apache.flink.shaded.asm9.org.objectweb.asm.Handle;
import org.apache.flink.shaded.asm9.org.objectweb.asm.Opcodes;
import org.apache.flink.shaded.asm9.org.objectweb.asm.tree.ClassNode;
import org.apache.flink.shaded.asm9.org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.apache.flink.shaded.asm9.org.objectweb.asm.tree.LdcInsnNode;
import org.apache.flink.shaded.asm9.org.objectweb.asm.tree.MethodInsnNode;

/** Finds the contracts of Flink's runtime in the bytecode of the SDK. The names are those of contracts.txt. */
final class Surface {
    /** The interfaces that an operator, a function, a source or a sink implements, or is given. */
    private static final Predicate<String> API = flink("(api/common/(eventtime|functions|io|state)|api/connector/(source|sink2?)"
        + "|runtime/operators/coordination|streaming/api/(checkpoint|connector/sink2|lineage)"
        + "|streaming/api/(operators|functions/(async|co|sink|source|windowing))(/legacy)?)/[^/]+"
        + "|.*/(MasterTriggerRestoreHook|JobStatusHook|InputSplitSource|InputSplitAssigner|AsyncKeyOrderedProcessing)");
    /** The classes whose place Weir takes. */
    private static final Predicate<String> REPLACED = flink("(streaming/runtime/(io|tasks)|runtime/(checkpoint|executiongraph|jobgraph"
        + "|jobmaster|scheduler|taskmanager))/.*|.*/OperatorCoordinatorHolder.*");
    /** Those among them that Weir calls. */
    private static final Predicate<String> BORROWED = flink(".*/(RecordProcessorUtils|MasterHooks)");
    /** The interfaces that Weir implements for operators and coordinators. */
    private static final Predicate<String> SERVICE = flink("(.*/)?(execution/Environment|TaskStateManager|TaskManagerRuntimeInfo"
        + "|OperatorCoordinator\\$(Context|SubtaskGateway)|TaskOperatorEventGateway|GlobalAggregateManager|operators/Output"
        + "|util/UserCodeClassLoader)");

    final Set<String> interfaces = new TreeSet<>();
    /** The methods of those that Flink's runtime calls, and the ones that Weir calls. */
    final Set<String> callbacks = new TreeSet<>(), called = new TreeSet<>();
    /** The methods of the services. */
    final Set<String> services = new TreeSet<>();
    /** The names of the runner's methods, and its strings, by which it gives Answers. */
    final Set<String> implemented = new TreeSet<>();
    private final Map<String, ClassNode> classes = new HashMap<>();

    Surface() throws IOException {
        for (String jar : System.getProperty("java.class.path").split(File.pathSeparator)) {
            if (new File(jar).getName().matches("(flink-(core|runtime|streaming-java)|runner).*")) {
                read(jar);
            }
        }
        for (ClassNode type : classes.values()) {
            if (SERVICE.test(type.name)) {
                type.methods.forEach(m -> services.add(name(type) + "#" + m.name));
            } else if (isContract(type)) {
                interfaces.add(name(type));
            } else if (type.name.startsWith("weir/") || BORROWED.test(type.name)) {
                addCalls(type, called);
            }
            if (REPLACED.test(type.name)) {
                addCalls(type, callbacks);
            }
        }
    }

    List<ClassNode> runner() {
        return classes.values().stream().filter(type -> type.name.startsWith("weir/")).toList();
    }

    private static Predicate<String> flink(String pattern) {
        return Pattern.compile("org/apache/flink/(" + pattern + ")").asMatchPredicate();
    }

    private void read(String jar) throws IOException {
        try (ZipFile zip = new ZipFile(jar)) {
            for (var entry : Collections.list(zip.entries())) {
                String name = entry.getName().replace(".class", "");
                if (entry.getName().endsWith(".class") && (name.startsWith("weir/") || API.or(REPLACED).or(SERVICE).test(name))) {
                    classes.put(name, new ClassNode());
                    new ClassReader(zip.getInputStream(entry)).accept(classes.get(name), ClassReader.SKIP_DEBUG);
                }
            }
        }
    }

    private static boolean isContract(ClassNode type) {
        int kind = type.access & (Opcodes.ACC_PUBLIC | Opcodes.ACC_INTERFACE | Opcodes.ACC_ANNOTATION);
        return kind == (Opcodes.ACC_PUBLIC | Opcodes.ACC_INTERFACE) && API.test(type.name) && !SERVICE.test(type.name);
    }

    private static String name(ClassNode type) {
        return Contracts.name(type.name);
    }

    private void addCalls(ClassNode type, Set<String> to) {
        for (var method : type.methods) {
            for (var step : method.instructions) {
                if (step instanceof MethodInsnNode call) {
                    addCall(call.owner, call.name, to);
                } else if (step instanceof InvokeDynamicInsnNode lambda) {
                    for (Object argument : lambda.bsmArgs) {
                        if (argument instanceof Handle handle) {
                            addCall(handle.getOwner(), handle.getName(), to);
                        } else if (to == called) {
                            implemented.add(argument.toString());
                        }
                    }
                } else if (to == called && step instanceof LdcInsnNode constant) {
                    implemented.add(constant.cst.toString());
                }
            }
            if (to == called) {
                implemented.add(method.name);
            }
        }
    }

    /** Adds a call under the interface that declares its method. */
    private void addCall(String owner, String method, Set<String> to) {
        ClassNode type = classes.get(owner);
        if (type != null && isContract(type) && type.methods.stream().anyMatch(m -> m.name.equals(method))) {
            to.add(name(type) + "#" + method);
        } else if (type != null && isContract(type)) {
            type.interfaces.forEach(parent -> addCall(parent, method, to));
        }
    }
}
