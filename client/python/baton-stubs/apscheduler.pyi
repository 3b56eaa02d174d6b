from baton_client.apscheduler import *  # noqa: F403
