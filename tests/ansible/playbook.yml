# scripts/ansible.sh runs this playbook. The collection supports one action and one resource in each statement.
- name: Set up a store with the collection dubzland.minio
  hosts: localhost
  gather_facts: false
  vars:
    auth:
      url: "{{ lookup('env', 'S3_ENDPOINT') }}"
      access_key: "{{ lookup('env', 'MINIO_ROOT_USER') }}"
      secret_key: "{{ lookup('env', 'MINIO_ROOT_PASSWORD') }}"
  tasks:
    - name: Bucket
      dubzland.minio.minio_bucket:
        auth: "{{ auth }}"
        name: photos

    - name: Policy
      dubzland.minio.minio_policy:
        auth: "{{ auth }}"
        name: photos
        statements:
          - {effect: Allow, action: ["{{ allowed_action }}"], resource: ["arn:aws:s3:::photos/*"]}
          - {effect: Allow, action: ["s3:ListBucket"], resource: ["arn:aws:s3:::photos"]}
          - {effect: Deny, action: ["s3:DeleteObject"], resource: ["arn:aws:s3:::photos/archive/*"]}

    - name: User with a policy
      dubzland.minio.minio_user:
        auth: "{{ auth }}"
        access_key: gallery
        secret_key: gallery-secret
        policy: photos

    - name: User without a policy
      dubzland.minio.minio_user:
        auth: "{{ auth }}"
        access_key: intern
        secret_key: intern-secret
        state: "{{ intern_state }}"
