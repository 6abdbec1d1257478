package weir.jars;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.StatementSet;
import org.apache.flink.table.api.bridge.scala.StreamStatementSet;
import org.apache.flink.table.api.bridge.scala.StreamTableEnvironment;
import org.apache.flink.table.api.internal.TableEnvironmentInternal;
import org.apache.flink.table.expressions.Expression;
import scala.collection.JavaConverters;
import scala.collection.Seq;

/** Implements an interface of Flink's Scala bridge with the methods of the same names in its Java counterpart. */
@SuppressWarnings({"unchecked", "rawtypes"})
public record ScalaTables(Object target) implements InvocationHandler {
    public static StreamTableEnvironment create(StreamExecutionEnvironment streams, EnvironmentSettings settings) {
        SqlEnvironment tables = SqlEnvironment.open(streams, settings);
        tables.owner = (TableEnvironmentInternal) proxy(tables, StreamTableEnvironment.class, TableEnvironmentInternal.class);
        return (StreamTableEnvironment) tables.owner;
    }

    private static Object proxy(Object target, Class<?>... interfaces) {
        return Proxy.newProxyInstance(ScalaTables.class.getClassLoader(), interfaces, new ScalaTables(target));
    }

    @Override
    public Object invoke(Object self, Method method, Object[] args) throws Throwable {
        Object result = call(method, args);
        if (result instanceof DataStream stream) {
            return new org.apache.flink.streaming.api.scala.DataStream(
                method.getName().equals("toRetractStream") ? pairs(stream, (TypeInformation) args[1]) : stream);
        }
        return result instanceof StatementSet ? proxy(result, StreamStatementSet.class) : result;
    }

    private Object call(Method method, Object[] args) throws Throwable {
        Class<?>[] types = method.getParameterTypes();
        if (method.getName().equals("registerFunction")) { // the other arguments are implicit types
            types = Arrays.copyOf(types, 2);
            args = Arrays.copyOf(args, 2);
        }
        for (int i = 0; i < types.length; i++) {
            if (args[i] instanceof org.apache.flink.streaming.api.scala.DataStream stream) {
                types[i] = DataStream.class;
                args[i] = stream.javaStream();
            } else if (types[i] == Seq.class) {
                types[i] = Expression[].class;
                args[i] = JavaConverters.seqAsJavaList((Seq) args[i]).toArray(new Expression[0]);
            }
        }
        try {
            return target.getClass().getMethod(method.getName(), types).invoke(target, args);
        } catch (NoSuchMethodException e) {
            throw SqlEnvironment.refuse("this form of " + method.getName());
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private static DataStream pairs(DataStream flagged, TypeInformation records) {
        return flagged.map(new ToPair(), org.apache.flink.api.scala.package$.MODULE$.createTuple2TypeInformation(Types.BOOLEAN, records));
    }

    /** Jobs store it, so its name must not change. */
    private record ToPair() implements MapFunction<Tuple2, scala.Tuple2> {
        @Override
        public scala.Tuple2 map(Tuple2 pair) {
            return new scala.Tuple2(pair.f0, pair.f1);
        }
    }
}
