//! Classifies image references: registry, version, and whether the image is a database.

use super::secret_patterns::has_word;

/// Database names, matched against the first word of an image's last path segment.
const DATABASES: &str = "postgres postgresql postgis timescaledb mysql mariadb percona mongo mongodb redis valkey \
    cassandra cockroach couchdb influxdb clickhouse neo4j keydb";
/// Words that may follow a database's name to denote a build or edition of it.
const EDITIONS: &str = "server community enterprise edition cluster galera stack sharded repmgr alpine debian ubi \
    rhel db ha ce pg oss";
/// Default ports of databases.
const PORTS: [i32; 4] = [5432, 3306, 27017, 6379];
/// Registry hostnames of Docker Hub.
const DOCKER_HUB: [&str; 5] = [
    "docker.io",
    "index.docker.io",
    "registry-1.docker.io",
    "registry.hub.docker.com",
    "hub.docker.com",
];

/// Whether a port is that of a database.
pub(super) fn is_database_port(port: i32) -> bool {
    PORTS.contains(&port)
}

/// Whether an image is a database itself, rather than a related tool such as an exporter.
pub(crate) fn is_database_image(image: &str) -> bool {
    let name = repository(image)
        .rsplit('/')
        .next()
        .unwrap_or_default()
        .to_lowercase();
    let mut words = name.split(['-', '_']);
    let Some(first) = words.next() else {
        return false;
    };
    has_word(DATABASES, first) && words.all(is_edition)
}

/// Returns the default port of the database that an image is named after, if it is a common one.
pub(crate) fn database_port(image: &str) -> Option<i32> {
    let name = repository(image).rsplit('/').next()?;
    let ports = [
        ("redis valkey", 6379),
        ("mysql mariadb", 3306),
        ("mongo", 27017),
        ("postgres postgis timescaledb", 5432),
    ];
    let mut ports = ports.into_iter();
    let found = ports.find(|(names, _)| names.split(' ').any(|known| name.contains(known)));
    found.map(|(_, port)| port)
}

/// Returns a command that checks whether a database responds.
pub(crate) fn health_command(image: &str, port: i32) -> Vec<&'static str> {
    match database_port(image).unwrap_or(port) {
        6379 => vec!["redis-cli", "ping"],
        3306 => vec!["sh", "-c", "mysqladmin ping || mariadb-admin ping"],
        27017 => vec!["mongosh", "--quiet", "--eval", "db.adminCommand('ping')"],
        _ => vec!["pg_isready"],
    }
}

/// Whether a word is a version, a distribution build or an edition.
fn is_edition(word: &str) -> bool {
    let letters = word.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.');
    has_word(EDITIONS, letters)
        || word.starts_with(|c: char| c.is_ascii_digit())
        // builds for CentOS Stream and Enterprise Linux, as `c9s` and `el9`
        || matches!(word.as_bytes(), [b'c', b'0'..=b'9', b's'] | [b'c', b'1'..=b'9', b'0'..=b'9', b's'])
        || (letters == "el" && word.len() > 2)
}

/// Returns an image reference without its tag and digest.
pub(crate) fn repository(image: &str) -> &str {
    let image = image.split('@').next().unwrap_or(image);
    match image.rfind(':') {
        // a colon before the last slash introduces the registry's port
        Some(colon) if !image[colon..].contains('/') => &image[..colon],
        _ => image,
    }
}

/// Whether an image has neither a digest nor a version tag.
pub(crate) fn is_floating(image: &str) -> bool {
    !image.contains('@') && matches!(&image[repository(image).len()..], "" | ":" | ":latest")
}

/// Whether an image comes from Docker Hub.
pub(super) fn is_docker_hub_image(image: &str) -> bool {
    match image.split_once('/') {
        Some((host, _)) if host.contains(['.', ':']) || host == "localhost" => {
            DOCKER_HUB.contains(&host)
        }
        _ => !image.is_empty(),
    }
}

/// Whether a registry entry of a pull secret refers to Docker Hub.
pub(super) fn is_docker_hub_login(host: &str) -> bool {
    let host = host
        .trim_start_matches("https://")
        .trim_start_matches("http://");
    DOCKER_HUB.contains(&host.split('/').next().unwrap_or(host))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn databases_are_distinguished_from_related_tools() {
        for image in [
            "postgres:16",
            "docker.io/library/redis",
            "registry.redhat.io/rhel9/postgresql-16:1",
            "quay.io/sclorg/mariadb-1011-c9s",
            "mongodb/mongodb-community-server:7.0-ubi8",
            "registry.local:5000/redis-7@sha256:ab",
            "bitnami/mariadb-galera",
            "mongo",
            "ghcr.io/immich-app/postgres:14-vectorchord0.4.3",
            "mysql/mysql-server:8",
        ] {
            assert!(is_database_image(image), "{image}");
        }
        for image in [
            "quay.io/prometheuscommunity/postgres-exporter:v0.17",
            "oliver006/redis_exporter",
            "mongo-express",
            "rediscommander/redis-commander",
            "postgres-operator:1",
            "dpage/pgadmin4",
            "nginx",
            "postgres-backup-local",
            "",
            "ghcr.io/postgres/ui",
        ] {
            assert!(!is_database_image(image), "{image}");
        }
    }

    #[test]
    fn a_port_is_not_a_tag_and_a_digest_pins_the_version() {
        for image in [
            "nginx",
            "nginx:latest",
            "registry.local:5000/nginx",
            "a/b/c:latest",
        ] {
            assert!(is_floating(image), "{image}");
        }
        for image in [
            "nginx:1.29",
            "nginx@sha256:ab",
            "nginx:latest@sha256:ab",
            "r.local:5000/n:next",
        ] {
            assert!(!is_floating(image), "{image}");
        }
    }

    #[test]
    fn docker_hub_has_many_names() {
        for image in [
            "nginx",
            "linuxserver/sonarr:4",
            "docker.io/library/redis",
            "index.docker.io/a/b",
        ] {
            assert!(is_docker_hub_image(image), "{image}");
        }
        for image in [
            "quay.io/a/b",
            "localhost/a",
            "registry:5000/a",
            "ghcr.io/docker.io/a",
        ] {
            assert!(!is_docker_hub_image(image), "{image}");
        }
        assert!(is_docker_hub_login("https://index.docker.io/v1/"));
        assert!(is_docker_hub_login("docker.io") && !is_docker_hub_login("quay.io"));
    }
}
