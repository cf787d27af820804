# The programs that the tests use. Source it from bash, in the project's root.

. .ci/cache.sh

# Installs those that are missing into the cache, and sets the variables that lead the tests to them.
use_tools() {
    local prefix
    if [ -z "${KUBEBUILDER_ASSETS:-}" ] && command -v micromamba >/dev/null; then
        install_once servers from_conda etcd kubernetes-server=1.34 kubernetes-client=1.34 argocd-cli=3.4 redis-server kustomize kubernetes-helm
        export KUBEBUILDER_ASSETS="$prefix/bin"
    fi
    if [ -z "${REDBUTTON_ARGOCD_3_1:-}" ] && command -v micromamba >/dev/null; then
        install_once argocd-3.1 from_conda argocd-cli=3.1
        export REDBUTTON_ARGOCD_3_1="$prefix/bin/argocd"
    fi
    # Not on PATH, because the console would prefer it in the tests of kubectl.
    if [ -z "${REDBUTTON_OC:-}" ] && command -v micromamba >/dev/null; then
        install_once oc from_conda openshift-cli=4.20
        export REDBUTTON_OC="$prefix/bin/oc"
    fi
    [ -z "${KUBEBUILDER_ASSETS:-}" ] || export PATH="$PATH:$KUBEBUILDER_ASSETS" REDBUTTON_REQUIRE_SERVERS=1
    if [ -n "${KUBEBUILDER_ASSETS:-}" ] && ! type prometheus prometheus-alertmanager promtool >/dev/null 2>&1; then
        prefix=$(cache_entry prometheus <.ci/debian-servers)
        fill "$prefix" .ci/debian-servers "$prefix"
        export PATH="$prefix/usr/bin:$PATH"
    fi
    if [ -z "${REDBUTTON_MCP_PYTHON:-}" ]; then
        install_once mcp-client from_pip "$(python_path)" 'mcp==2.4.*'
        export REDBUTTON_MCP_PYTHON="$prefix/bin/python"
    fi
    if ! command -v ansible-playbook >/dev/null; then
        install_once ansible from_pip "$(python_path)" 'ansible-core==2.22.*'
        export PATH="$PATH:$prefix/bin"
    fi
}

# Usage: install_once NAME INSTALLER ARGUMENT...
# Sets the caller's `prefix` to the folder that the installer has filled with these arguments.
install_once() {
    prefix=$(echo "$*" | cache_entry "$1")
    fill "$prefix" "$2" "$prefix" "${@:3}"
}

# Usage: from_conda FOLDER PACKAGE...
from_conda() {
    micromamba create --quiet --yes --prefix "$1" --channel conda-forge "${@:2}"
}

# Usage: from_pip FOLDER PYTHON PACKAGE
from_pip() {
    "$2" -m venv "$1"
    "$1/bin/python" -m pip install --quiet "$3"
}

# A virtual environment works only with the interpreter that created it.
python_path() {
    python3 -c 'import os, sys; print(os.path.realpath(sys.executable))'
}
