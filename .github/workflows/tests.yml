# Runs the README's test command for each push, and the long tests each night.
name: tests

on:
  push:
  pull_request:
  schedule:
    - cron: '17 1 * * *'

permissions:
  contents: read

jobs:
  tests:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ github.event_name == 'schedule' && 360 || 90 }}
    strategy:
      fail-fast: false
      matrix:
        debian: ['12', '13']
    container:
      image: debian:${{ matrix.debian }}
      # The lab needs namespaces and loop devices, and an init process that reaps orphans.
      options: --privileged --init --volume /dev:/dev
    steps:
      - run: apt-get update && apt-get install -y git ca-certificates bzip2
      # Debian 12 and 13 do not package GCC 16.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-root-path: /opt/mamba
          environment-name: gcc
          create-args: -c conda-forge gcc_impl_linux-64=16
          init-shell: none
      - run: |
          printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' /opt/mamba/envs/gcc/bin/x86_64-conda-linux-gnu-gcc >/usr/local/bin/gcc
          chmod +x /usr/local/bin/gcc
          ln -s gcc /usr/local/bin/cc
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the compatibility tests build earlier releases
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: ./tests/run ${{ github.event_name == 'schedule' && '--long' || '' }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-debian-${{ matrix.debian }}
          path: build/logs
