---
namespace: clusterd
name: cluster
version: 1.3.0
readme: README.md
description: Set up and operate clusterd, a failover cluster manager for KVM virtual machines
authors:
  - the authors of clusterd
tags:
  - infrastructure
  - linux
build_ignore:
  - Makefile.inc
