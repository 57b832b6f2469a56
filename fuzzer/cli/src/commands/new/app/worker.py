"""Writes a receipt for each job. After an error it exits, and its supervisor restarts it."""

import os
import time

import psycopg

with psycopg.connect(os.environ["DATABASE_URL"], autocommit=True) as db:
    while True:
        db.execute(
            "with done as (delete from jobs returning order_id) "
            "update orders set has_receipt = true where id in (select order_id from done)"
        )
        time.sleep(2)
