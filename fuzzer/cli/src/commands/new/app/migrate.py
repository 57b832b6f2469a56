"""Creates the shop's tables."""

import os

import psycopg

with psycopg.connect(os.environ["DATABASE_URL"]) as db:
    db.execute("create table if not exists orders (id text primary key, has_receipt bool default false)")
    db.execute("create table if not exists jobs (order_id text)")
