#!/usr/bin/env bash
# Tests SSE-KMS against a real Vault in development mode. Needs `vault` on the PATH, or its path in $VAULT_PROGRAM.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

if ! VAULT_PROGRAM=$(command -v "${VAULT_PROGRAM:-vault}"); then
  echo "vault is not installed; put it on the PATH, or name it in VAULT_PROGRAM" >&2
  exit 2
fi
export VAULT_PROGRAM
run_specs Predastore.Http.Tests RealVaultSpecs
run_specs Predastore.Cluster.Tests key_of_vault
