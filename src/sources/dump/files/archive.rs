//! Recognises archives and compressed files by their first bytes, and streams their entries. Nothing
//! is written to disk, so the path of an entry is only a name and cannot do harm.

use std::io::{self, BufRead, BufReader, Cursor, Read, Seek};

use ruzstd::decoding::{FrameDecoder, StreamingDecoder};

use super::{Walk, body, limits::MAX_INNER_ZIP_BYTES};
use crate::sources::dump::origin::{Naming, Origin};

/// Memory limit of the xz decoder. `xz -9` needs 65 MiB.
const XZ_MEMORY_KIB: u32 = 256 * 1024;

/// A container of other files.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Format {
    Gzip,
    Xz,
    Zstd,
    Tar,
    Zip,
    Unsupported(&'static str),
}

impl Format {
    pub(super) fn of(head: &[u8]) -> Option<Self> {
        Some(match head {
            [0x1f, 0x8b, ..] => Self::Gzip,
            [0xfd, b'7', b'z', b'X', b'Z', 0, ..] => Self::Xz,
            [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => Self::Zstd,
            [b'P', b'K', 3, 4, ..] | [b'P', b'K', 5, 6, ..] => Self::Zip,
            [b'B', b'Z', b'h', _, b'1', b'A', b'Y', ..] => Self::Unsupported("bzip2"),
            [b'7', b'z', 0xbc, 0xaf, ..] => Self::Unsupported("7z"),
            [b'R', b'a', b'r', b'!', 0x1a, ..] => Self::Unsupported("RAR"),
            _ if is_tar(head) => Self::Tar,
            _ => return None,
        })
    }
}

/// Whether the first block is a tar header. The oldest format has no magic bytes, only a checksum.
fn is_tar(head: &[u8]) -> bool {
    head.get(..512).is_some_and(|block| {
        let mut header = tar::Header::from_byte_slice(block).clone();
        let stored = header.cksum().ok();
        header.set_cksum();
        stored.is_some() && stored == header.cksum().ok()
    })
}

/// An archive that cannot be read to its end.
#[derive(Debug, thiserror::Error)]
#[error("the archive is truncated or damaged: {0}")]
struct Damaged(#[source] io::Error);

/// Marks an error as one of a decoder, unless it is marked already.
fn damaged(err: impl Into<io::Error>) -> io::Error {
    let err = err.into();
    if err.get_ref().is_some_and(|inner| inner.is::<Damaged>()) {
        err
    } else {
        io::Error::other(Damaged(err))
    }
}

/// A decoder whose errors say that the archive is damaged.
struct Decoder<R>(R);

impl<R: Read> Read for Decoder<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer).map_err(damaged)
    }
}

/// Decodes all frames of a zstd stream.
struct ZstdFrames<R: BufRead> {
    /// The source, while no frame is open.
    source: Option<R>,
    frame: Option<StreamingDecoder<R, FrameDecoder>>,
}

impl<R: BufRead> Read for ZstdFrames<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            if let Some(frame) = &mut self.frame {
                match frame.read(buffer)? {
                    0 if !buffer.is_empty() => {}
                    bytes => return Ok(bytes),
                }
                self.source = self.frame.take().map(StreamingDecoder::into_inner);
            }
            let Some(mut source) = self.source.take() else {
                return Ok(0);
            };
            match *source.fill_buf()? {
                [] => return Ok(0),
                // A skippable frame, which pzstd writes before each frame of data.
                [0x50..=0x5f, ..] => {
                    let mut header = [0; 8];
                    source.read_exact(&mut header)?;
                    let length = u64::from_le_bytes(header) >> 32;
                    io::copy(&mut source.by_ref().take(length), &mut io::sink())?;
                    self.source = Some(source);
                }
                _ => self.frame = Some(StreamingDecoder::new(source).map_err(io::Error::other)?),
            }
        }
    }
}

impl Walk<'_> {
    /// Reads what a container holds. `layers` counts the containers around it.
    pub(super) fn unpack(
        &mut self,
        origin: &Origin,
        format: Format,
        reader: &mut dyn Read,
        layers: usize,
    ) -> io::Result<()> {
        let meter = self.meter;
        let layers = layers + 1;
        meter.check_layers(layers)?;
        let mut reader = BufReader::new(reader);
        let decoder: Box<dyn Read + '_> = match format {
            Format::Gzip => Box::new(flate2::bufread::MultiGzDecoder::new(reader)),
            Format::Xz => Box::new(lzma_rust2::XzReader::new_mem_limit(
                reader,
                true,
                XZ_MEMORY_KIB,
            )),
            Format::Zstd => Box::new(ZstdFrames {
                source: Some(reader),
                frame: None,
            }),
            Format::Tar => return self.tar(origin, &mut reader, layers).map_err(damaged),
            Format::Zip => {
                let body = body::of_stream(&mut reader, None, MAX_INNER_ZIP_BYTES)?;
                return self.zip(origin, Cursor::new(body), layers);
            }
            Format::Unsupported(name) => {
                let reason = format!("{name} is not supported; unpack the file first");
                return Err(io::Error::other(reason));
            }
        };
        self.stream(origin, &mut meter.unpacked(Decoder(decoder)), None, layers)
    }

    fn tar(&mut self, origin: &Origin, reader: &mut dyn Read, layers: usize) -> io::Result<()> {
        let mut archive = tar::Archive::new(reader);
        // If the archive breaks off inside an entry, only the archive is reported.
        let mut failed: Option<(Origin, io::Error)> = None;
        for entry in archive.entries()? {
            let mut entry = entry?;
            if let Some((file, err)) = failed.take() {
                self.fail(&file, &err);
            }
            self.meter.count_file()?;
            self.meter.check_announced(entry.size())?;
            let kind = entry.header().entry_type();
            let file = origin.entry(&String::from_utf8_lossy(&entry.path_bytes()));
            if !(kind.is_file() || kind.is_gnu_sparse()) || file.naming() == Naming::Unrelated {
                continue;
            }
            let size = Some(entry.size());
            let read = if kind.is_gnu_sparse() {
                let meter = self.meter;
                self.stream(&file, &mut meter.unpacked(&mut entry), size, layers)
            } else {
                self.stream(&file, &mut entry, size, layers)
            };
            match read {
                Err(err) if self.meter.has_refused() => return Err(err),
                read => failed = read.err().map(|err| (file, err)),
            }
        }
        if let Some((file, err)) = failed {
            self.fail(&file, &err);
        }
        // Two empty blocks end an archive, and one has been read. Reading the rest also verifies
        // the checksum of a compressed archive.
        match io::copy(archive.into_inner(), &mut io::sink())? {
            0 => Err(io::Error::other("its end marker is missing")),
            _ => Ok(()),
        }
    }

    pub(super) fn zip(
        &mut self,
        origin: &Origin,
        reader: impl Read + Seek,
        layers: usize,
    ) -> io::Result<()> {
        let meter = self.meter;
        let mut archive = zip::ZipArchive::new(reader).map_err(damaged)?;
        let mut files = Vec::new();
        let mut total = 0_u64;
        for index in 0..archive.len() {
            meter.count_file()?;
            let entry = archive.by_index_data(index).map_err(damaged)?;
            total = total.saturating_add(entry.size());
            let file = origin.entry(&String::from_utf8_lossy(entry.name_raw()));
            if entry.is_file() && file.naming() != Naming::Unrelated {
                files.push((index, file, entry.size()));
            }
        }
        meter.check_announced(total)?;
        for (index, file, size) in files {
            let entry = archive.by_index(index).map_err(io::Error::other);
            let read = entry.and_then(|entry| {
                let mut entry = meter.unpacked(Decoder(entry));
                self.stream(&file, &mut entry, Some(size), layers)
            });
            match read {
                Err(err) if meter.has_refused() => return Err(err),
                Err(err) => self.fail(&file, &err),
                Ok(()) => {}
            }
        }
        Ok(())
    }
}
