import java.sql.DriverManager;

/** Prints the rows of a query. The arguments are a JDBC address and the query. */
public class Query {
    public static void main(String[] args) throws Exception {
        try (var connection = DriverManager.getConnection(args[0]); var statement = connection.createStatement()) {
            for (var rows = statement.executeQuery(args[1]); rows.next(); System.out.println()) {
                for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                    System.out.print(rows.getMetaData().getColumnName(i) + "=" + rows.getObject(i) + " ");
                }
            }
        }
        System.exit(0);
    }
}
