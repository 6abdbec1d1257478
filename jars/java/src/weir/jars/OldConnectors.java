package weir.jars;

import java.util.Map;
import org.apache.flink.api.common.eventtime.WatermarkOutputMultiplexer.WatermarkUpdateListener;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.shaded.asm9.org.objectweb.asm.ClassReader;
import org.apache.flink.shaded.asm9.org.objectweb.asm.ClassVisitor;
import org.apache.flink.shaded.asm9.org.objectweb.asm.ClassWriter;
import org.apache.flink.shaded.asm9.org.objectweb.asm.MethodVisitor;
import org.apache.flink.shaded.asm9.org.objectweb.asm.Opcodes;
import org.apache.flink.shaded.asm9.org.objectweb.asm.Type;

/**
 * Adapts the sources of connectors for Flink 1.16, such as Kafka's. Two of the methods that they call got another parameter in 1.17.
 * The class is public because the rewritten calls take the missing arguments from it.
 */
public final class OldConnectors {
    private static final String HOOK = "Ljava/util/function/Consumer;)V", SUPPLIER = "Ljava/util/function/Supplier;";

    private OldConnectors() {}

    public static Configuration configuration() {
        return new Configuration();
    }

    public static WatermarkUpdateListener listener() {
        return Answers.of(WatermarkUpdateListener.class, Map.of());
    }

    /** Reports whether an entry of a jar may have such a call. */
    static boolean concerns(String entry) {
        return entry.contains("Fetcher") && entry.matches("[\\w/]+(SourceFetcherManager|/AbstractFetcher)\\.class");
    }

    /** Returns the adapted class, or null if it needs no change. */
    static byte[] adapt(byte[] original) {
        ClassWriter out = new ClassWriter(ClassWriter.COMPUTE_MAXS);
        Adapter adapter = new Adapter(out);
        try {
            new ClassReader(original).accept(adapter, 0);
        } catch (IllegalArgumentException e) { // it is for a newer Java than the SDK can parse, and so is not old
            return null;
        }
        return adapter.changed ? out.toByteArray() : null;
    }

    private static final class Adapter extends ClassVisitor {
        boolean changed;

        Adapter(ClassVisitor next) {
            super(Opcodes.ASM9, next);
        }

        @Override
        public MethodVisitor visitMethod(int access, String method, String type, String signature, String[] exceptions) {
            return new MethodVisitor(api, super.visitMethod(access, method, type, signature, exceptions)) {
                @Override
                public void visitMethodInsn(int opcode, String owner, String name, String old, boolean isInterface) {
                    String current = old;
                    if (owner.endsWith("/fetcher/SingleThreadFetcherManager") && old.endsWith(SUPPLIER + HOOK)) {
                        current = old.replace(HOOK, push("configuration", Configuration.class) + HOOK);
                        visitInsn(Opcodes.SWAP);
                    } else if ((owner + "." + name + old).endsWith("/WatermarkOutputMultiplexer.registerNewOutput(Ljava/lang/String;)V")) {
                        current = old.replace(")", push("listener", WatermarkUpdateListener.class) + ")");
                    }
                    super.visitMethodInsn(opcode, owner, name, current, isInterface);
                }

                /** Adds a call that provides an argument, and returns the descriptor of its type. */
                private String push(String provider, Class<?> argument) {
                    changed = true;
                    String descriptor = Type.getDescriptor(argument);
                    mv.visitMethodInsn(Opcodes.INVOKESTATIC, Type.getInternalName(OldConnectors.class), provider, "()" + descriptor, false);
                    return descriptor;
                }
            };
        }
    }
}
