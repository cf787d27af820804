//! Archives and compressed files, and their limits.

use ruzstd::encoding::{CompressionLevel, compress_to_vec};

use super::*;

#[test]
fn containers_are_recognised_by_content_and_may_be_nested() {
    let text = pod_yaml("a");
    let plain = tar(&[("d/a", text.as_bytes())]);
    let zipped = zip(&[("d\\a.yaml.gz", &gzip(text.as_bytes()))]);
    let frames = plain.chunks(600);
    let zstd = frames.flat_map(|frame| compress_to_vec(frame, CompressionLevel::Uncompressed));
    for (name, body) in [
        ("gzip", gzip(text.as_bytes())),
        ("tar-gzip", gzip(&plain)),
        ("zstd.bin", zstd.collect()),
        ("nested", gzip(&tar(&[("inner.zip", &zipped)]))),
        ("zip.json", zipped.clone()),
        ("tar", plain.clone()),
    ] {
        assert_pods(name, &body, 1);
    }
}

#[test]
fn a_damaged_container_is_reported_once() {
    let text = pod_yaml("a");
    let files = [("a.yaml", text.as_bytes())];
    let plain = tar(&files);
    let mut wrong_checksum = gzip(&plain);
    let at = wrong_checksum.len() - 6;
    wrong_checksum[at] ^= 1;
    for (name, body) in [
        ("a.yaml.gz", &gzip(text.as_bytes())[..60]),
        ("a.zip", &zip(&files)[..60]),
        ("between.tar", &plain[..plain.len() - 1024]),
        ("checksum.tgz", &wrong_checksum[..]),
    ] {
        assert_skipped(name, body, "truncated or damaged");
    }
    assert_skipped("a.tar.bz2", b"BZh91AY&SY", "bzip2 is not supported");
    assert_skipped("page.zip", b"<html>", "not an archive");
}

#[test]
fn an_announced_size_past_the_limit_is_refused_before_unpacking() {
    let mut header = tar::Header::new_gnu();
    header.set_path("zeros.json").unwrap();
    header.set_size(3 << 30);
    header.set_cksum();
    assert_skipped(
        "zeros.tgz",
        &gzip(header.as_bytes()),
        "3072 MiB, exceeds the limit",
    );

    let mut archive = zip(&[("zeros.json", b"0")]);
    let index = archive.windows(4).position(|mark| mark == b"PK\x01\x02");
    archive[index.unwrap() + 24..][..4].copy_from_slice(&(3_u32 << 30).to_le_bytes());
    assert_skipped("zeros.zip", &archive, "3072 MiB, exceeds the limit");
}

#[test]
fn a_stream_that_unpacks_too_far_is_refused() {
    // A zstd frame of 3 GiB: each block repeats one space 128 Ki times.
    let blocks = [0x02, 0x00, 0x10, b' '].repeat(3 << 13);
    let frame = [&[0x28, 0xb5, 0x2f, 0xfd, 0x00, 0x38][..], &blocks].concat();
    assert_skipped("spaces.json.zst", &frame, "times the packed size");
}

#[test]
fn deep_nesting_is_refused() {
    let nested = (0..9).fold(pod_yaml("a").into_bytes(), |inner, _| gzip(&inner));
    assert_skipped("deep.gz", &nested, "limit of 8 layers");
}

#[test]
fn the_end_of_a_long_log_is_kept() {
    let log = format!("{}last\n", "line of a log\n".repeat(1_600_000));
    let files = [("logs/shop/a/app.log", log.as_bytes())];
    for dump in [
        read_files(&files),
        read_files(&[("logs.tar", &tar(&files))]),
    ] {
        let kept = dump.logs.at(&log_key("app", false)).unwrap().unwrap();
        assert!(kept.starts_with("line of a log\n") && kept.ends_with("last\n"));
        assert!((10_000_000..=10 << 20).contains(&kept.len()));
    }
}
