package weir.jars;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class ForecastTest {
    @Test
    void expectsOnlyWhatSeveralKeysOfTheLastSampleHaveUsed() {
        Forecast<String> forecast = new Forecast<>();
        for (int key : List.of(1, 1, 2, 3, 3)) {
            forecast.note(key, "window");
            forecast.note(key, "session " + key);
        }
        assertEquals(List.of("window"), forecast.next());
        forecast.note(4, "window");
        assertEquals(List.of(), forecast.next());
    }
}
