# Installs cleanup.yaml if it is valid, and runs its job once after a change. README.md says what the playbook needs.
- hosts: all
  become: true
  gather_facts: false
  vars:
    baton_dir: /etc/baton
  tasks:
    - name: Create the directory
      ansible.builtin.file: {path: "{{ baton_dir }}/jobs.d", state: directory, mode: "0755"}
    - name: Install the job file
      ansible.builtin.copy:
        src: cleanup.yaml
        dest: "{{ baton_dir }}/jobs.d/"
        owner: root
        mode: "0644"
        validate: baton agent --check --config %s
      register: installed
    - name: Check it together with the other files
      ansible.builtin.command: baton agent --check --config {{ baton_dir }}/agent.yaml
      changed_when: false
    - name: Run the job if it has changed on any host
      when: ansible_play_hosts | map('extract', hostvars, ['installed', 'changed']) is any
      block:
        - name: Let the agents reload
          ansible.builtin.pause: {seconds: 6}
        - name: Wait until each host has the job
          ansible.builtin.command: baton history cleanup@{{ inventory_hostname }}
          register: known
          until: known is succeeded
          retries: 10
        - name: Trigger it
          ansible.builtin.command: baton trigger cleanup --wait
          run_once: true
          delegate_to: localhost
          become: false
