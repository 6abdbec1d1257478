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

/** The table in contracts.txt. */
final class Contracts {
    enum Verdict { HONOURED, INDIRECT, REFUSED, UNAVAILABLE, IGNORED, UNNEEDED }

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

    /** Is Answers.of for a service of the runtime, whose unavailable methods throw a Refusal. */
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
