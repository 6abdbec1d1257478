"""Django and SQLAlchemy get the same answers from Weir as from its source, which has shop.sql.

The arguments are the library and the URLs of Weir and of PostgreSQL.
"""

import io
import sys
import uuid
from collections.abc import Callable
from typing import Any

import psycopg

URLS = {"weir": sys.argv[2], "default": sys.argv[3]}
SEARCH_PATH = {"options": "-c search_path=shop"}
ANN = uuid.UUID("a0000000-0000-0000-0000-000000000001")


def compare(cases: dict[str, Any], answer: Callable[[Any, str], object]) -> None:
    failures = []
    for name, case in cases.items():
        want = answer(case, "default")
        try:
            got = answer(case, "weir")
        except Exception as e:
            got = e
        if got != want or not want:
            failures.append(f"{name}: got {got}, want {want}")
    assert not failures, "\n".join(failures)


def configure_django() -> None:
    import django
    from django.conf import settings

    databases = {}
    for alias, url in URLS.items():
        options = psycopg.conninfo.conninfo_to_dict(url)
        databases[alias] = {"ENGINE": "django.db.backends.postgresql", "NAME": options.pop("dbname"), "OPTIONS": options | SEARCH_PATH}
    settings.configure(DATABASES=databases, INSTALLED_APPS=[__name__], TIME_ZONE="Europe/Oslo")
    django.setup()


def check_django() -> None:
    configure_django()
    from django.core.management import call_command
    from django.db import models as m
    from django.db.models import functions as f

    class Customer(m.Model):
        id = m.UUIDField(primary_key=True)
        name = m.TextField()
        profile = m.JSONField(null=True)

        class Meta:
            app_label, db_table = __name__, "customers"

    class Order(m.Model):
        customer = m.ForeignKey(Customer, m.DO_NOTHING)
        price = m.DecimalField(max_digits=10, decimal_places=2)
        placed = m.DateTimeField()

        class Meta:
            app_label, db_table = __name__, "orders"

    out = io.StringIO()
    call_command("inspectdb", database="weir", stdout=out)
    for want in "class Orders(", "IntegerField(primary_key=True)", "profile = models.JSONField(", "max_digits=10, decimal_places=2":
        assert want in out.getvalue(), out.getvalue()

    customers, orders = Customer.objects.order_by("name").values(), Order.objects.order_by("id").values()
    own = Order.objects.filter(customer=m.OuterRef("pk"))
    cases = {
        "uuid": customers.filter(pk=ANN),
        "uuids": orders.filter(customer__in=[ANN, uuid.UUID(int=0)]),
        "count": Customer.objects.annotate(n=m.Count("order"), total=m.Sum("order__price")).order_by("name").values(),
        "repeated names": Order.objects.order_by("id").select_related("customer"),
        "page": orders.filter(customer__name__icontains="AN")[2:5],
        "distinct": customers.filter(order__price__gt=1).values("name").distinct(),
        "exists": customers.filter(~m.Exists(own)),
        "subquery": customers.annotate(last=m.Subquery(own.order_by("-placed").values("price")[:1])),
        "months": Order.objects.values(month=f.TruncMonth("placed")).annotate(n=m.Count("*")).order_by("month"),
        "dates": orders.filter(placed__year=2026, placed__month=2, placed__date__gt="2026-02-10"),
        "window": orders.annotate(rank=m.Window(f.Rank(), partition_by="customer", order_by="-price")).filter(rank=1),
        "JSON key": customers.filter(profile__tier="gold", profile__age__gt=10),
        "JSON path": customers.filter(profile__home__city__startswith="O").values("profile__tags__0"),
        "JSON contains": customers.filter(profile__contains={"age": 9}, profile__has_key="tier", profile__has_any_keys=["age", "x"]),
    }
    compare(cases, lambda query, alias: list(query.using(alias)))
    compare(cases, lambda query, alias: list(query.using(alias).iterator(chunk_size=4)))


def check_sqlalchemy() -> None:
    for driver in "psycopg", "psycopg2":
        check_driver(driver)


def check_driver(driver: str) -> None:
    import sqlalchemy as sa

    engines = {
        alias: sa.create_engine(sa.make_url(url).set(drivername="postgresql+" + driver), connect_args=SEARCH_PATH)
        for alias, url in URLS.items()
    }
    reflected, source = sa.MetaData(), sa.MetaData()
    reflected.reflect(engines["weir"])
    source.reflect(engines["default"])
    for name, table in source.tables.items():
        assert reflected.tables[name].c.keys() == table.c.keys()
        assert reflected.tables[name].primary_key.c.keys() == ["id"]
    assert str(reflected.tables["customers"].c.profile.type) == "JSONB"

    def answer(query: Any, alias: str) -> object:
        with engines[alias].connect() as connection:
            return connection.execute(query).all()

    customers, orders = source.tables["customers"], source.tables["orders"]
    c, o = customers.c, orders.c
    cases = {
        "uuid": sa.select(customers).where(c.id == ANN),
        "uuids": sa.select(orders).where(o.customer_id.in_([ANN, uuid.UUID(int=0)])).order_by(o.id).execution_options(yield_per=4),
        "count": sa.select(customers, sa.func.count(o.id)).outerjoin(orders, o.customer_id == c.id).group_by(c.id).order_by(c.name),
        "JSON key": sa.select(c.profile["tags"][0]).where(c.profile["tier"].astext == "gold", c.profile["age"].as_integer() > 10),
        "JSON path": sa.select(c.name).where(c.profile["home", "city"].astext == "Oslo"),
        "JSON contains": sa.select(c.name).where(c.profile.contains({"age": 9}), c.profile.has_key("tier")),
    }
    compare(cases, answer)


with psycopg.connect(URLS["weir"], autocommit=True) as weir:
    weir.execute("CREATE SCHEMA IF NOT EXISTS shop")
    for copied in "customers", "orders":
        weir.execute(f"CREATE MATERIALIZED VIEW IF NOT EXISTS shop.{copied} AS SELECT * FROM shop.shop.{copied}")
globals()["check_" + sys.argv[1]]()
