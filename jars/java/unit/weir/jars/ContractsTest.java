package weir.jars;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.flink.runtime.execution.Environment;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class ContractsTest {
    private static Surface surface;

    @BeforeAll
    static void readTheSdk() throws IOException {
        surface = new Surface();
        assertTrue(surface.interfaces.contains("SourceReader") && surface.callbacks.contains("BoundedOneInput#endInput")
            && surface.services.contains("Environment#getJobID"), "Flink's jars were not found");
    }

    private static Stream<String> with(Contracts.Verdict verdict, Set<String> names) {
        return names.stream().filter(name -> Contracts.RULES.containsKey(name) && Contracts.RULES.get(name).verdict() == verdict);
    }

    private static void none(String problem, Stream<String> names) {
        assertEquals(List.of(), names.toList(), problem);
    }

    @Test
    void everyContractHasAVerdict() {
        none("add these to contracts.txt", Stream.of(surface.interfaces, surface.callbacks, surface.services).flatMap(Set::stream)
            .filter(name -> !Contracts.RULES.containsKey(name)));
    }

    @Test
    void theRunnerHasWhatIsHonoured() {
        none("never called", with(Contracts.Verdict.HONOURED, surface.callbacks).filter(name -> !surface.called.contains(name)));
        none("not implemented", with(Contracts.Verdict.HONOURED, surface.services)
            .filter(name -> !surface.implemented.contains(name.split("#")[1])));
    }

    @Test
    void nothingIsIgnoredSilently() throws Exception {
        none("these do nothing: implement them, or list one name of each in contracts.txt as ignored or unneeded",
            new StandIns(surface.runner(), surface.implemented).findings.stream().filter(finding -> {
                Set<String> names = Set.of(finding.split(" "));
                return Stream.of(Contracts.Verdict.IGNORED, Contracts.Verdict.UNNEEDED, Contracts.Verdict.UNAVAILABLE)
                    .allMatch(verdict -> with(verdict, names).findAny().isEmpty());
            }));
    }

    /** Flink 2 has kept the functions of the DataSet API, but nothing that runs them. */
    @Test
    void theRunnerHasEachRefusal() {
        none("never refused", with(Contracts.Verdict.REFUSED, surface.interfaces).map(name -> Contracts.RULES.get(name).reason())
            .filter(words -> Release.NAME.startsWith("1.") || !words.equals("the DataSet API"))
            .filter(words -> surface.implemented.stream().noneMatch(text -> text.startsWith(words))));
    }

    @Test
    void anUnavailableMethodFailsByName() {
        Environment environment = Contracts.service(Environment.class, Map.of());
        assertTrue(assertThrows(Refusal.class, environment::getMemoryManager).getMessage().contains("Environment#getMemoryManager"));
    }
}
