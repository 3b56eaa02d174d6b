from baton_client.celery import *  # noqa: F403
