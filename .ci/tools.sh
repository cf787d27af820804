# The programs that the tests use. Source it from bash, in the project's root.

# Installs those that are missing under target, and sets the variables that lead the tests to them.
use_tools() {
    if [ -z "${KUBEBUILDER_ASSETS:-}" ] && command -v micromamba >/dev/null; then
        conda_packages servers etcd kubernetes-server=1.34 kubernetes-client=1.34 argocd-cli=3.4 redis-server kustomize kubernetes-helm
        export KUBEBUILDER_ASSETS="$PWD/target/servers/bin"
    fi
    # Not on PATH, because the console would prefer it in the tests of kubectl.
    if [ -z "${REDBUTTON_OC:-}" ] && command -v micromamba >/dev/null; then
        conda_packages oc openshift-cli=4.20
        export REDBUTTON_OC="$PWD/target/oc/bin/oc"
    fi
    [ -z "${KUBEBUILDER_ASSETS:-}" ] || export PATH="$PATH:$KUBEBUILDER_ASSETS" REDBUTTON_REQUIRE_SERVERS=1
    if [ -n "${KUBEBUILDER_ASSETS:-}" ] && ! type prometheus prometheus-alertmanager promtool >/dev/null 2>&1; then
        [ -d target/debian ] || .ci/debian-servers target/debian
        export PATH="$PWD/target/debian/usr/bin:$PATH"
    fi
    if [ -z "${REDBUTTON_MCP_PYTHON:-}" ]; then
        python_package mcp-client 'mcp==2.4.*'
        export REDBUTTON_MCP_PYTHON="$PWD/target/mcp-client/bin/python"
    fi
    if ! command -v ansible-playbook >/dev/null; then
        python_package ansible 'ansible-core==2.19.*'
        export PATH="$PATH:$PWD/target/ansible/bin"
    fi
}

# Installs packages from conda-forge into a folder under target.
conda_packages() {
    local folder="$PWD/target/$1"
    shift
    if [ "$(cat "$folder/.packages" 2>/dev/null)" != "$*" ]; then
        rm -rf "$folder"
        micromamba create --quiet --yes --prefix "$folder" --channel conda-forge "$@"
        echo "$*" >"$folder/.packages"
    fi
}

# Installs a Python package into a virtual environment of its own under target.
python_package() {
    local folder="$PWD/target/$1" package=$2
    if [ "$(cat "$folder/.packages" 2>/dev/null)" != "$package" ]; then
        python3 -m venv --clear "$folder"
        "$folder/bin/pip" install --quiet "$package"
        echo "$package" >"$folder/.packages"
    fi
}
