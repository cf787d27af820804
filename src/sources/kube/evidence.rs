//! Reads what a diagnosis asks for: the end of a log, and details that are not watched.

use std::sync::Arc;

use futures::StreamExt;
use serde_json::Value;

use super::{
    KubeReader, LogQuery, ReaderError,
    client::http::{JSON, ReadError, url_encode},
};
use crate::{
    domain::{Key, Log, LogKey, LogSize, Lookup, Moment, Text, Time},
    inventory::{Detail, DetailKey},
    sources::config_data::{RawData, SecretAccess},
};

impl KubeReader {
    /// Reads the newest part of a log. The API can only cut off its end, so the start is dropped here.
    pub(crate) async fn log_end(&self, key: &LogKey, size: LogSize) -> Result<Log, Text> {
        let query = LogQuery {
            namespace: key.namespace.to_string(),
            pod: key.pod.to_string(),
            container: key.container.to_string(),
            previous: key.previous,
            tail: Some(size.lines()),
            timestamps: size != LogSize::Tail,
            ..LogQuery::default()
        };
        let mut chunks = self.log_bytes(&query, None).await.map_err(reason)?;
        // Room for the timestamps.
        let room = 2 * size.bytes();
        let mut body = Vec::new();
        let mut is_cut = false;
        while let Some(chunk) = chunks.next().await {
            body.extend_from_slice(&chunk?);
            if body.len() > room + room / 2 {
                let from = body.len() - room;
                let line_end = memchr::memchr(b'\n', &body[from..]);
                body.drain(..line_end.map_or(from, |end| from + end + 1));
                is_cut = true;
            }
        }
        let mut log = match str::from_utf8(&body) {
            Ok(text) => parse_log(text, size),
            Err(_) => parse_log(&String::from_utf8_lossy(&body), size),
        };
        log.is_partial |= is_cut;
        Ok(log)
    }

    /// Reads a detail. Returns `None` for a Secret that may not be read.
    pub(crate) async fn detail(
        &self,
        key: &DetailKey,
        secrets: &SecretAccess,
    ) -> Option<Lookup<Detail>> {
        Some(match key {
            DetailKey::ConfigMap(key) => self
                .data("configmaps", key)
                .await
                .map(RawData::into_config_map),
            DetailKey::Secret(_) if !secrets.reads_values() => return None,
            DetailKey::Secret(key) => self
                .data("secrets", key)
                .await
                .map(|data| data.into_secret(secrets)),
            DetailKey::List { kind, namespace } => {
                self.list_in(kind, namespace).await.map(Detail::List)
            }
        })
    }

    async fn data(&self, resource: &str, key: &Key) -> Lookup<RawData> {
        let namespace = url_encode(&key.namespace);
        let name = url_encode(&key.name);
        let path = format!("/api/v1/namespaces/{namespace}/{resource}/{name}");
        let body = match self.getter.get(&path, JSON).await {
            Ok((_, body)) => body,
            Err(ReadError::NotFound(_)) => return Lookup::Absent,
            Err(err) => return Lookup::NotRead(reason(err.into())),
        };
        // The parser's error may quote a value.
        let object = serde_json::from_slice::<Value>(&body).ok();
        let object = object.filter(|object| object["metadata"].is_object());
        let data = object.and_then(|object| serde_json::from_value(object).ok());
        data.map_or_else(
            || Lookup::NotRead("unreadable response".into()),
            Lookup::Found,
        )
    }
}

/// Describes an error. A missing permission reads the same for every object, so that they can be
/// listed together.
pub(super) fn reason(err: ReaderError) -> Text {
    match err {
        ReaderError::Read(ReadError::Forbidden(denial, _)) => ReaderError::Forbidden(denial),
        other => other,
    }
    .to_string()
    .into()
}

/// Keeps the newest lines that fit, and takes the kubelet's timestamps off them.
fn parse_log(body: &str, size: LogSize) -> Log {
    let mut stamps = Stamps::default();
    let split = |line| {
        let stamped = (size != LogSize::Tail).then(|| stamps.split(line));
        stamped.flatten().unwrap_or((Moment::default(), line))
    };
    let all: Vec<(Moment, &str)> = crate::text::lines(body).map(split).collect();
    let mut bytes: usize = all.iter().map(|(_, line)| line.len() + 1).sum();
    let mut lines = &all[..];
    while bytes > size.bytes() && lines.len() > 1 {
        let (_, oldest) = lines[0];
        bytes -= oldest.len() + 1;
        lines = &lines[1..];
    }
    let mut text = String::with_capacity(bytes);
    for (_, line) in lines {
        text.push_str(line);
        text.push('\n');
    }
    Log {
        text: text.into(),
        times: if lines.iter().all(|(time, _)| time.is_some()) {
            lines.iter().map(|(time, _)| *time).collect()
        } else {
            Arc::default()
        },
        is_partial: lines.len() < all.len()
            || u32::try_from(lines.len()).is_ok_and(|count| count >= size.lines()),
    }
}

/// Reads the kubelet's timestamps. Parsing each date would take longer than diagnosing the log.
#[derive(Default)]
struct Stamps<'a> {
    /// The last timestamp that was parsed.
    last: Option<(Parts<'a>, Moment)>,
}

/// The text before and after the seconds of a timestamp, and the nanoseconds into its minute.
type Parts<'a> = ([&'a str; 2], i64);

impl<'a> Stamps<'a> {
    fn split(&mut self, line: &'a str) -> Option<(Moment, &'a str)> {
        let space = memchr::memchr(b' ', line.as_bytes());
        let (stamp, rest) = space.map_or((line, ""), |at| (&line[..at], &line[at + 1..]));
        let parts = Self::parts(stamp);
        if let Some(((minute, nanoseconds), ((known, before), time))) = parts.zip(self.last)
            && minute == known
        {
            return Some((time.plus_nanoseconds(nanoseconds - before), rest));
        }
        let time = Moment::from(stamp.parse::<Time>().ok()?);
        self.last = parts.zip(Some(time));
        Some((time, rest))
    }

    /// Takes `2026-01-02T03:04:05.123456789Z` apart.
    fn parts(stamp: &str) -> Option<Parts<'_>> {
        let (minute, rest) = stamp.split_at_checked("2026-01-02T03:04:".len())?;
        let (seconds, rest) = rest.split_at_checked(2)?;
        let (fraction, zone) = rest.strip_prefix('.')?.split_at_checked(9)?;
        let seconds: i64 = seconds.parse().ok()?;
        let fraction: i64 = fraction.parse().ok()?;
        Some(([minute, zone], seconds * 1_000_000_000 + fraction))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STAMP: &str = "2026-01-02T03:04:05.123456789+01:00";

    #[test]
    fn a_long_log_keeps_its_newest_lines_and_their_times() {
        let line = |nth| format!("{STAMP} {nth} {}\n", "x".repeat(1000));
        let log = parse_log(&(0..1000).map(line).collect::<String>(), LogSize::Recent);
        assert!(log.is_partial && log.text.len() <= LogSize::Recent.bytes());
        assert!(log.text.lines().next_back().unwrap().starts_with("999 x"));
        assert_eq!(log.times.len(), log.text.lines().count());
        assert_eq!(log.times[0].time(), STAMP.parse().ok());
    }

    #[test]
    fn each_time_equals_its_parsed_timestamp() {
        let ends = [
            "04:05.100000000Z",
            "04:59.000000007Z",
            "04:01.900000000Z",
            "04:01.900000000+02:00",
            "05:00.000000000+02:00",
            "05:01.5+02:00",
            "05:02Z",
        ];
        let stamps = ends.map(|end| format!("2026-01-02T03:{end}"));
        let log = parse_log(&stamps.join(" up\r\n"), LogSize::Sample);
        let times: Vec<_> = log.times.iter().map(|time| time.time()).collect();
        assert_eq!(times, stamps.map(|stamp| stamp.parse().ok()));
        assert_eq!(*log.text, "up\n".repeat(6) + "\n");
    }

    #[test]
    fn a_line_without_the_kubelets_timestamp_is_kept_whole() {
        let message = "unable to retrieve container logs for containerd://1\n";
        let log = parse_log(message, LogSize::Whole);
        assert!(&*log.text == message && log.times.is_empty() && !log.is_partial);
        let own = format!("{STAMP} up\n");
        assert_eq!(*parse_log(&own, LogSize::Tail).text, own);
    }
}
