//! Reads the bytes of one file within a bound on memory.

use std::{
    fs::File,
    io::{self, Read},
    os::unix::fs::FileExt,
};

use super::limits::too_large;
use crate::par_map::par_map;

/// Number of bytes that decide what a file is.
const HEAD_BYTES: u64 = 16 << 10;
/// Number of bytes of a file that one thread reads at a time.
pub(crate) const CHUNK_BYTES: usize = 16 << 20;

/// Reads the start of a file.
pub(super) fn head(reader: &mut dyn Read) -> io::Result<Vec<u8>> {
    let mut head = Vec::new();
    reader.take(HEAD_BYTES).read_to_end(&mut head)?;
    Ok(head)
}

/// Like [`head`], but keeps what precedes an error. The second value reads the rest, or fails.
pub(super) fn split_head<'a>(reader: &'a mut dyn Read) -> (Vec<u8>, Box<dyn Read + 'a>) {
    let mut head = Vec::new();
    match reader.take(HEAD_BYTES).read_to_end(&mut head) {
        Ok(_) => (head, Box::new(reader)),
        Err(err) => (head, Box::new(Failed(Some(err)))),
    }
}

/// A reader that fails once.
struct Failed(Option<io::Error>);

impl Read for Failed {
    fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
        self.0.take().map_or(Ok(0), Err)
    }
}

/// Reads a file on disk. Most of the time for a large file goes into allocating memory, so it is
/// read in parallel.
pub(super) fn of_file(file: &File, size: u64, limit: u64) -> io::Result<Vec<u8>> {
    if size > limit {
        return Err(too_large(Some(size), limit));
    }
    let mut body = vec![0; usize::try_from(size).map_err(io::Error::other)?];
    let offsets = (0_u64..).step_by(CHUNK_BYTES);
    let chunks = offsets.zip(body.chunks_mut(CHUNK_BYTES)).collect();
    let read = par_map(&mut (), chunks, |(), (from, chunk)| {
        file.read_exact_at(chunk, from)
    });
    read.into_iter().collect::<io::Result<()>>()?;
    Ok(body)
}

/// Reads a stream to its end. The buffer never grows beyond `limit`.
pub(super) fn of_stream(
    reader: &mut dyn Read,
    size: Option<u64>,
    limit: u64,
) -> io::Result<Vec<u8>> {
    if size.is_some_and(|size| size > limit) {
        return Err(too_large(size, limit));
    }
    let mut body = Vec::new();
    let mut step = size.map_or(limit >> 12, |size| size + 1).min(limit);
    while step > 0 {
        body.reserve_exact(usize::try_from(step).map_err(io::Error::other)?);
        if (reader.take(step).read_to_end(&mut body)? as u64) < step {
            if size.is_some_and(|size| size > body.len() as u64) {
                return Err(io::Error::other("the archive ends inside this file"));
            }
            body.shrink_to_fit();
            return Ok(body);
        }
        let length = body.len() as u64;
        step = (length * 3).min(limit - length);
    }
    match reader.read(&mut [0])? {
        0 => Ok(body),
        _ => Err(too_large(None, limit)),
    }
}

/// Reads a stream and keeps at least its last `bytes`, from the start of a line. `is_cut` says that
/// the stream itself starts in the middle of a file.
pub(super) fn tail(reader: &mut dyn Read, bytes: usize, mut is_cut: bool) -> io::Result<Vec<u8>> {
    let mut tail = Vec::new();
    while reader.take(bytes as u64).read_to_end(&mut tail)? == bytes {
        let excess = tail.len() - bytes;
        is_cut |= excess > 0;
        tail.drain(..excess);
    }
    if is_cut && let Some(end) = memchr::memchr(b'\n', &tail[..tail.len() / 2]) {
        tail.drain(..=end);
    }
    Ok(tail)
}

/// Whether the result of [`head`] is the whole file.
pub(super) fn is_whole(head: &[u8]) -> bool {
    (head.len() as u64) < HEAD_BYTES
}
