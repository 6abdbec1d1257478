package io.weirstream.bench.sql;

import org.apache.flink.table.annotation.DataTypeHint;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.functions.ScalarFunction;

/** The function of q14: how often an ASCII character occurs. It takes Flink's internal strings, so nothing is decoded. */
public final class CountChar extends ScalarFunction {
    private static final long serialVersionUID = 1L;

    public long eval(@DataTypeHint("STRING") StringData text, @DataTypeHint("STRING") StringData character) {
        byte wanted = character.toBytes()[0];
        long n = 0;
        for (byte b : text.toBytes()) {
            n += b == wanted ? 1 : 0;
        }
        return n;
    }
}
