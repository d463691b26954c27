---
- name: Check whether clusterd is installed
  ansible.builtin.command: dpkg-query --show --showformat=${db:Status-Status} clusterd
  register: clusterd_dpkg
  changed_when: false
  failed_when: clusterd_dpkg.rc > 1
  check_mode: false

# apt cannot check a package file that was not copied, or run without python3-apt, which check mode does not install.
- name: Report the installation in check mode
  ansible.builtin.debug:
    msg: clusterd would be installed.
  changed_when: true
  when: clusterd_dpkg.stdout != 'installed' and ansible_check_mode

# Installed hosts are left alone: an upgrade of all nodes simultaneously is not a safe side effect.
- name: Install clusterd
  when: clusterd_dpkg.stdout != 'installed' and not ansible_check_mode
  block:
    - name: Update the package lists
      ansible.builtin.apt:
        update_cache: true

    - name: Install the package from a repository
      ansible.builtin.apt:
        name: "{{ clusterd_package }}"
      when: clusterd_package_file == ''

    - name: Copy the package file
      ansible.builtin.copy:
        src: "{{ clusterd_package_file }}"
        dest: /var/cache/apt/archives/clusterd.deb
        mode: "0644"
      diff: false
      when: clusterd_package_file != ''

    - name: Install the package file
      ansible.builtin.apt:
        deb: /var/cache/apt/archives/clusterd.deb
      when: clusterd_package_file != ''

    # Unlike `apt install`, the module leaves out the packages that a package file recommends.
    - name: Read the recommended packages
      ansible.builtin.command: dpkg-query --show --showformat=${Recommends} clusterd
      register: clusterd_recommended
      changed_when: false

    - name: Install the recommended packages, such as the fence agents
      ansible.builtin.apt:
        name: "{{ clusterd_recommended.stdout | regex_findall('(?:^|, )([^ ,]+)') }}"
      when: clusterd_recommended.stdout != ''
