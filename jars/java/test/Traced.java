import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.util.ratelimit.RateLimiterStrategy;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;

/** Sends words through three chains. The second drops the pears, and turns the apples into upper case. */
public class Traced {
    public static void main(String[] args) throws Exception {
        var env = StreamExecutionEnvironment.getExecutionEnvironment();
        var words = new DataGeneratorSource<>(n -> (n % 2 == 0 ? "apple-" : "pear-") + n, Long.MAX_VALUE / 2,
            RateLimiterStrategy.perSecond(200), Types.STRING);
        env.fromSource(words, WatermarkStrategy.noWatermarks(), "words")
            .keyBy(word -> word).filter(word -> word.startsWith("apple")).map(word -> word.toUpperCase())
            .keyBy(word -> word).sinkTo(new DiscardingSink<>());
        env.execute("traced");
    }
}
