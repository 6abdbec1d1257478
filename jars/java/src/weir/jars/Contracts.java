package weir.jars;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.apache.flink.util.Preconditions;

/**
 * Says how Weir treats each interface and method of Flink's runtime, so that none is left out unnoticed. "weir check"
 * reports from these rules, and ContractsTest compares them with Flink's jars.
 *
 * <p>The rules come from contracts.txt. A heading there has the form "verdict: reason". It applies to the names on the
 * indented lines below it, which are separated by spaces. A line that starts with # is a comment.
 */
final class Contracts {
    enum Verdict {
        /** The contract works as on Flink, because Weir calls or implements it. */
        HONOURED,
        /** The contract works as on Flink, although the runner does not call or implement it directly. */
        INDIRECT,
        /** A job that uses the contract is refused with the rule's reason. */
        REFUSED,
        /** A call of the method fails the job. */
        UNAVAILABLE,
        /** The contract is a hint or a diagnostic, and has no effect. */
        IGNORED,
        /** The situation that the contract is for does not arise in Weir. */
        UNNEEDED
    }

    record Rule(Verdict verdict, String reason) {}

    /** By the name of an interface, or by Interface#method. */
    static final Map<String, Rule> RULES = read();

    private Contracts() {}

    private static Map<String, Rule> read() {
        Map<String, Rule> rules = new TreeMap<>();
        try (InputStream in = Contracts.class.getResourceAsStream("contracts.txt")) {
            Rule rule = null;
            for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8).split("\n+")) {
                if (line.startsWith(" ")) {
                    for (String name : line.strip().split(" ")) {
                        Preconditions.checkState(rules.put(name, rule) == null, "contracts.txt has %s twice", name);
                    }
                } else if (!line.startsWith("#")) {
                    String[] heading = line.split(": ", 2);
                    rule = new Rule(Verdict.valueOf(heading[0].toUpperCase(Locale.ROOT)), heading[1]);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return rules;
    }

    /** Returns the table's name for a binary or an internal name. */
    static String name(String type) {
        return type.substring(type.replace('/', '.').lastIndexOf('.') + 1).replace('$', '.');
    }

    /**
     * Implements a service, which is an interface that Flink's runtime provides to operators, such as Environment.
     * answers has the results by method name, as for {@link Answers#of}. Each UNAVAILABLE method throws a Refusal.
     */
    static <T> T service(Class<T> type, Map<String, Object> answers) {
        Map<String, Object> all = new HashMap<>(answers);
        String prefix = name(type.getName()) + "#";
        RULES.forEach((name, rule) -> {
            if (rule.verdict == Verdict.UNAVAILABLE && name.startsWith(prefix)) {
                all.put(name.substring(prefix.length()), Answers.unsupported(name));
            }
        });
        return Answers.of(type, all);
    }
}
