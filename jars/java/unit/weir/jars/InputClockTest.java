package weir.jars;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.flink.streaming.api.operators.co.CoStreamMap;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.watermarkstatus.WatermarkStatus;
import org.junit.jupiter.api.Test;

class InputClockTest {
    static class Plain extends CoStreamMap<Long, Long, Long> {
        Plain() {
            super(null);
        }

        @Override
        public void processWatermark(Watermark watermark) {}
    }

    static class Watches extends Plain {
        @Override
        public void processWatermark2(Watermark watermark) {}
    }

    @Test
    void onlyAnOperatorThatCanTellGetsSeparateWatermarks() {
        class Inherits extends Watches {}

        assertEquals(List.of(false, false, true, true),
            Stream.of(CoStreamMap.class, Plain.class, Watches.class, Inherits.class).map(InputClock::separates).toList());
    }

    @Test
    void aWatermarkEndsIdlenessAndNeverGoesBack() throws Exception {
        List<Object> seen = new ArrayList<>();
        Answers.Answer note = args -> seen.add(args[0]);
        InputClock clock = new InputClock(List.of(Answers.of(Target.class, Map.of("watermark", note, "status", note))));
        clock.advance(5, true);
        clock.advance(4, true);
        clock.advance(6, false);
        assertEquals(List.of(new Watermark(5), WatermarkStatus.IDLE, WatermarkStatus.ACTIVE, new Watermark(6)), seen);
    }
}
