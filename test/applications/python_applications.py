"""Celery, RQ and django-redis as applications use them. Arguments: the port, and the role.

The driver prints a line for each round of work, goes on until its input ends, and fails if any result is wrong.
"""

import json
import select
import sys
import time

import celery
import django
import redis
import rq
from django.conf import settings

url = f"redis://127.0.0.1:{sys.argv[1]}/0"
app = celery.Celery("python_applications", broker=url, backend=url)


@app.task(name="double")
def double(number):
    return 2 * number


def use_cache(cache, round_number):
    values = {f"page:{at}": round_number for at in range(30)}
    cache.set_many(values)
    assert cache.get_many(values) == values
    assert sorted(cache.keys("page:*")) == sorted(values)
    assert cache.delete_pattern("page:1*") == 11
    cache.delete_many(values)
    assert cache.get_many(values) == {}


def finished(job):
    deadline = time.monotonic() + 30
    while job.get_status() != "finished":
        assert time.monotonic() < deadline, f"job {job.id} is {job.get_status()}"
        time.sleep(0.02)
    return job.return_value()


def drive():
    settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": url}})
    django.setup()
    from django.core.cache import cache

    queue = rq.Queue(connection=redis.from_url(url))
    rounds = 0
    while not select.select([sys.stdin], [], [], 0)[0]:
        rounds += 1
        group = celery.group(double.s(rounds + at) for at in range(3))()
        job = queue.enqueue("operator.neg", rounds)
        use_cache(cache, rounds)
        assert group.get(timeout=30) == [2 * (rounds + at) for at in range(3)]
        assert finished(job) == -rounds
        print(json.dumps({"rounds": rounds}), flush=True)
    values = {f"page:{at}": at for at in range(30)}
    cache.set_many(values)
    cache.clear()
    assert cache.get_many(values) == {}


if sys.argv[2] == "celery":
    app.worker_main(["worker", "--pool", "solo", "--loglevel", "warning"])
elif sys.argv[2] == "rq":
    rq.SimpleWorker(["default"], connection=redis.from_url(url)).work(logging_level="WARNING")
else:
    drive()
