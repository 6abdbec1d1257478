package weir.jars;

import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.commons.lang3.ClassUtils;
import org.apache.flink.shaded.asm9.org.objectweb.asm.ClassReader;
import org.apache.flink.shaded.asm9.org.objectweb.asm.Opcodes;
import org.apache.flink.shaded.asm9.org.objectweb.asm.Type;
import org.apache.flink.shaded.asm9.org.objectweb.asm.tree.ClassNode;
import org.apache.flink.shaded.asm9.org.objectweb.asm.tree.FieldInsnNode;
import org.apache.flink.shaded.asm9.org.objectweb.asm.tree.LdcInsnNode;
import org.apache.flink.shaded.asm9.org.objectweb.asm.tree.MethodInsnNode;

/**
 * Finds where the runner accepts a call and does nothing. That a service's method is implemented says nothing about the object which it
 * returns, so this looks at all that the runner can hand out: its own classes, those of Flink that it creates, and its Answers.
 */
final class StandIns {
    /**
     * Each finding has the names under which contracts.txt may explain it: that of the class or its method, and those of the
     * interfaces' methods that it implements.
     */
    final Set<String> findings = new TreeSet<>();

    /** strings are those of the runner, among which are the names of the methods that it answers. */
    StandIns(Collection<ClassNode> runner, Set<String> strings) throws IOException, ClassNotFoundException {
        Set<String> borrowed = new HashSet<>(), answered = new HashSet<>();
        for (ClassNode type : runner) {
            addEmptyMethods(type);
            scan(type, borrowed, answered);
        }
        for (String name : borrowed) {
            if (Contracts.name(name).matches("(Unregistered|NoOp|Noop|Dummy|Discarding).*")) {
                findings.add(Contracts.name(name));
            } else {
                ClassNode type = new ClassNode();
                new ClassReader(name).accept(type, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
                addEmptyMethods(type);
            }
        }
        for (String name : answered) {
            for (Method method : load(name).getMethods()) {
                if (Modifier.isAbstract(method.getModifiers()) && method.getReturnType() == void.class
                    && !strings.contains(method.getName())) {
                    findings.add(Contracts.name(name) + "#" + method.getName());
                }
            }
        }
    }

    /** Collects the classes of Flink whose constructors, factories or constants a class uses, and the interfaces that it may answer. */
    private static void scan(ClassNode type, Set<String> borrowed, Set<String> answered) throws ClassNotFoundException {
        for (var method : type.methods) {
            List<String> literals = new ArrayList<>();
            for (var step : method.instructions) {
                if (step instanceof LdcInsnNode constant && constant.cst instanceof Type literal) {
                    literals.add(literal.getInternalName());
                } else if (step instanceof FieldInsnNode field && field.getOpcode() == Opcodes.GETSTATIC) {
                    borrowed.add(field.owner);
                } else if (step instanceof MethodInsnNode call && call.owner.matches("weir/jars/(Answers|Contracts)")) {
                    answered.addAll(literals);
                } else if (step instanceof MethodInsnNode call && (call.getOpcode() == Opcodes.INVOKESTATIC
                    || call.name.equals("<init>"))) {
                    borrowed.add(call.owner);
                }
            }
        }
        borrowed.removeIf(name -> !name.startsWith("org/apache/flink/"));
        for (String name : List.copyOf(answered)) {
            if (!load(name).isInterface()) {
                answered.remove(name);
            }
        }
    }

    /** Adds the methods that implement one of Flink's interfaces, take arguments, and only return. */
    private void addEmptyMethods(ClassNode type) throws ClassNotFoundException {
        for (var method : type.methods) {
            if (method.instructions.size() != 1 || Type.getArgumentTypes(method.desc).length == 0) {
                continue;
            }
            List<String> declaring = ClassUtils.getAllInterfaces(load(type.name)).stream()
                .filter(parent -> parent.getName().startsWith("org.apache.flink."))
                .filter(parent -> Arrays.stream(parent.getDeclaredMethods()).anyMatch(m -> m.getName().equals(method.name)))
                .map(Class::getName).toList();
            if (!declaring.isEmpty()) {
                findings.add(String.join(" ", Stream.concat(Stream.of(type.name), declaring.stream())
                    .map(name -> Contracts.name(name) + "#" + method.name).toList()));
            }
        }
    }

    private static Class<?> load(String name) throws ClassNotFoundException {
        return Class.forName(name.replace('/', '.'), false, StandIns.class.getClassLoader());
    }
}
