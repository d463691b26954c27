---
galaxy_info:
  author: the authors of clusterd
  description: Install clusterd and form a cluster
  license: none stated
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [all]
