import java.math.BigDecimal;
import java.sql.*;
import java.time.*;
import java.util.*;

/** PostgreSQL's JDBC driver reads the tables of tables.sql. The argument is the port. */
public class Jdbc {
    static void same(Object got, Object want) {
        if (!want.equals(got)) {
            throw new AssertionError("got " + got + ", want " + want);
        }
    }

    static String text(ResultSet rows, String... columns) throws SQLException {
        StringJoiner all = new StringJoiner(" ");
        while (rows.next()) {
            for (String column : columns) {
                all.add(rows.getString(column));
            }
        }
        return all.toString();
    }

    public static void main(String[] args) throws SQLException {
        TimeZone.setDefault(TimeZone.getTimeZone("GMT+05:30")); // the driver sends it with the opposite sign
        try (Connection c = DriverManager.getConnection("jdbc:postgresql://127.0.0.1:" + args[0] + "/" + args[1] + "?user=weir")) {
            same(c.isValid(60), true);
            same(c.getTransactionIsolation(), Connection.TRANSACTION_READ_COMMITTED);
            same(text(c.createStatement().executeQuery("SELECT instant::text AS t FROM \"Kinds\""), "t"),
                "2026-03-05 15:30:00.123" + (args[1].equals("postgres") ? "+05:30" : ""));
            values(c);
            metadata(c);
            cursor(c);
        }
    }

    static void values(Connection c) throws SQLException {
        Object[] values = {
            "it's", true, (short) -2, 1.5, new BigDecimal("-12.34"), LocalDate.of(1969, 12, 31), LocalTime.of(1, 2, 3),
            Timestamp.valueOf("2026-03-05 10:00:00.123456"), OffsetDateTime.parse("2026-03-05T10:00:00.123Z"),
        };
        String columns = "name, flag, small, ratio, price, born, clock, ts, instant";
        String conditions = columns.replace(",", " = ? AND") + " = ?";
        PreparedStatement s = c.prepareStatement("SELECT " + columns + " FROM \"Kinds\" WHERE " + conditions);
        for (int round = 0; round < 8; round++) { // it turns to the binary format after five
            for (int i = 0; i < values.length; i++) {
                s.setObject(i + 1, values[i]);
            }
            ResultSet row = s.executeQuery();
            same(row.next(), true);
            for (int i = 0; i < values.length; i++) {
                same(row.getObject(i + 1, values[i].getClass()), values[i]);
            }
            same(row.getMetaData().getColumnTypeName(5) + row.getMetaData().getScale(5), "numeric2");
        }
    }

    static void metadata(Connection c) throws SQLException {
        DatabaseMetaData m = c.getMetaData();
        same(text(m.getCatalogs(), "TABLE_CAT"), c.getCatalog());
        same(text(m.getSchemas(), "TABLE_SCHEM"), "default_database pg_catalog");
        same(text(m.getTables(null, c.getSchema(), "%totals", new String[] {"TABLE", "VIEW"}), "TABLE_NAME", "TABLE_TYPE", "REMARKS"),
            "totals TABLE by remainder large_totals VIEW null");
        same(text(m.getColumns(null, null, "Kinds", "pri%"), "TYPE_NAME", "COLUMN_SIZE", "ORDINAL_POSITION"), "numeric 20 5");
        same(text(m.getPrimaryKeys(null, null, "totals"), "COLUMN_NAME", "KEY_SEQ"), "k 1");
        same(text(m.getIndexInfo(null, null, "totals", false, true), "INDEX_NAME", "COLUMN_NAME"), "totals_pkey k");
        same(text(m.getImportedKeys(null, null, "totals"), "FK_NAME"), "");
        same(text(m.getTypeInfo(), "TYPE_NAME").contains("timestamptz"), true);
    }

    static void cursor(Connection c) throws SQLException {
        c.setAutoCommit(false);
        c.setReadOnly(true);
        Statement s = c.createStatement();
        s.setFetchSize(700);
        long sum = 0;
        for (ResultSet rows = s.executeQuery("SELECT n FROM numbers"); rows.next(); ) {
            sum += rows.getLong(1);
            if (rows.getLong(1) == 1000) {
                same(text(c.createStatement().executeQuery("SELECT COUNT(*) AS n FROM totals"), "n"), "3");
            }
        }
        same(sum, 4501500L);
        c.commit();
    }
}
