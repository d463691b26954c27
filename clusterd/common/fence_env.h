/* fence_env.h - the environment in which every fence agent runs. */
#ifndef CLUSTERD_COMMON_FENCE_ENV_H
#define CLUSTERD_COMMON_FENCE_ENV_H

/* A list of KEY=VALUE. It loads agents/fence/fencing.py, which keeps passwords out of the process list. It
 * also keeps Python's deprecation warnings from being mistaken for the reason of a failure. */
#define FENCE_ENV                                                                                            \
    ("PYTHONPATH=" CLUSTERD_FENCE_PYTHON_DIR), "PYTHONDONTWRITEBYTECODE=1", "PYTHONWARNINGS=ignore"

#endif
