"""Superset draws a chart over time of a materialized table, through its REST API. The argument is the port."""

import datetime as dt
import os
import sys
import tempfile
from pathlib import Path

import psycopg2

URL = f"postgresql://weir@127.0.0.1:{sys.argv[1]}/postgres"
TABLE = """CREATE MATERIALIZED TABLE sales (PRIMARY KEY (id) NOT ENFORCED) AS SELECT * FROM (VALUES
    (1, TIMESTAMP '2026-03-05 10:00:00', 10), (2, TIMESTAMP '2026-03-05 23:59:59', 20), (3, TIMESTAMP '2026-03-06 00:00:00', 5),
    (4, TIMESTAMP '2026-04-01 12:00:00', 7), (5, TIMESTAMP '2025-12-31 12:00:00', 1000)) AS v (id, sold, cents)"""
CHARTS = {"P1D": [("2026-03-05", 30), ("2026-03-06", 5), ("2026-04-01", 7)], "P1M": [("2026-03-01", 35), ("2026-04-01", 7)]}


def query(grain: str) -> dict[str, object]:
    """The request of a line chart."""
    return {
        "columns": [{"columnType": "BASE_AXIS", "expressionType": "SQL", "label": "sold", "sqlExpression": "sold", "timeGrain": grain}],
        "metrics": [{"expressionType": "SIMPLE", "aggregate": "SUM", "column": {"column_name": "cents"}, "label": "SUM(cents)"}],
        "filters": [{"col": "sold", "op": "TEMPORAL_RANGE", "val": "2026-01-01 : 2027-01-01"}],
        "row_limit": 1000,
    }


def check(home: str) -> None:
    config = Path(home, "superset_config.py")
    config.write_text(f"SECRET_KEY = {os.urandom(32).hex()!r}\nWTF_CSRF_ENABLED = TALISMAN_ENABLED = False\n")
    os.environ |= {"SUPERSET_HOME": home, "SUPERSET_CONFIG_PATH": str(config)}
    from superset import db, security_manager
    from superset.app import create_app

    app, login = create_app(), {"username": "admin", "password": os.urandom(8).hex()}
    with app.app_context():
        from flask_appbuilder import Model

        Model.metadata.create_all(db.engine)
        app.appbuilder.add_permissions(update_perms=True)
        security_manager.sync_role_definitions()
        role = security_manager.find_role("Admin")
        security_manager.add_user(first_name="a", last_name="b", email="admin@example.org", role=role, **login)
    client = app.test_client()
    token = client.post("/api/v1/security/login", json=login | {"provider": "db"}).json["access_token"]

    def post(path: str, body: dict[str, object]) -> dict:
        answer = client.post(f"/api/v1/{path}", json=body, headers={"Authorization": f"Bearer {token}"})
        assert answer.status_code < 300, answer.text
        return answer.json

    database = post("database/", {"database_name": "weir", "sqlalchemy_uri": URL})["id"]
    dataset = post("dataset/", {"database": database, "schema": "default_database", "table_name": "sales"})["id"]
    for grain, want in CHARTS.items():
        rows = post("chart/data", {"datasource": {"id": dataset, "type": "table"}, "queries": [query(grain)]})["result"][0]["data"]
        got = sorted((str(dt.datetime.fromtimestamp(r["sold"] / 1000, dt.timezone.utc).date()), r["SUM(cents)"]) for r in rows)
        assert got == want, f"{grain}: got {got}, want {want}"


with psycopg2.connect(URL.removesuffix("postgres") + "weir") as connection, connection.cursor() as cursor:
    cursor.execute(TABLE)
with tempfile.TemporaryDirectory() as scratch:
    check(scratch)
