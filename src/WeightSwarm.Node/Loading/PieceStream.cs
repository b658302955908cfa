using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using WeightSwarm.Node.Custody;
using WeightSwarm.Node.Models;
using WeightSwarm.Node.Origins;
using WeightSwarm.Node.Runtime;
using WeightSwarm.Node.Store;
using FileStamp = WeightSwarm.Node.Linux.FileStamp;

namespace WeightSwarm.Node.Loading;

/// <summary>
/// Sends the bytes of a file: what is held from the disk, and the rest as it comes from other nodes. No byte leaves
/// that was not verified: a held slice was, and is looked at again after each read, before anything of it is sent; a
/// piece that has just come is hashed here.
/// </summary>
public sealed partial class PieceStream(
    CustodyTable custody, MissingPieces missing, Clock clock, ILogger<PieceStream> log)
{
    private const int BlockBytes = 1 << 20;

    // Tools give up after 10 s without a byte. So the last of what is here is kept back while more is awaited, and
    // goes out byte by byte.
    private const int ReserveBytes = 64 << 10;
    private const long PatienceMs = 15 * 60_000, FirstByteMs = 25_000;
    private static readonly TimeSpan DripEvery = TimeSpan.FromSeconds(3);

    /// <summary>Sends a range of a file; returns when its last byte is on its way.</summary>
    /// <exception cref="LoadRefusal">Something of it is missing, and cannot come now.</exception>
    internal async Task SendAsync(ServedFile file, ByteRange range, HttpContext context)
    {
        var cancellation = context.RequestAborted;
        using var wanted = await missing.AskAsync(file, range, cancellation);
        using var source = new Source(file);
        var (offset, end) = (range.First, range.Last + 1);
        var lastCame = clock.Now;
        while (offset < end)
        {
            var ready = ReadyUntil(file, offset, end);
            var most = ready == end ? end : ready - ReserveBytes;
            var before = offset;
            if (offset < most) offset = await CopyAsync(source, offset, most, context);
            if (offset > before) lastCame = clock.Now;
            if (offset > before || offset == end) continue;
            // Of what is here, the engine may not have written all to the file yet.
            var awaited = file.PieceAt(offset < most ? offset : Math.Min(ready, end - 1));
            if (clock.Now.Since(lastCame) > PatienceMs || missing.NeverComes(file, awaited))
            {
                LogGivenUp(file.Content.Entry.Model, file.File.Path, offset);
                context.Abort();
                return;
            }
            if (!context.Response.HasStarted)
            {
                await missing.CheckSourceAsync(file, awaited, cancellation);
                if (clock.Now.Since(lastCame) > FirstByteMs)
                    throw LoadRefusal.NotNow($"{file.File.Path} is being fetched, and nothing of it has come yet");
            }
            var isHere = await missing.ArriveAsync(file, awaited, DripEvery, cancellation);
            if (!isHere && offset < ready) offset = await CopyAsync(source, offset, offset + 1, context);
        }
    }

    /// <summary>The first byte from there on that is not here yet, or the end.</summary>
    private long ReadyUntil(ServedFile file, long offset, long end)
    {
        if (custody.FindShared(file.Content.Entry) is not { } here) return offset;
        var entry = file.Content.Entry;
        while (offset < end)
        {
            var piece = file.PieceAt(offset);
            var slice = entry.SliceOf(piece);
            var (first, count) = entry.PiecesOf(slice);
            if (here[slice] == SliceState.Held) offset = file.StartOf(first + count);
            else if (here.Pieces.Has(piece)) offset = file.StartOf(piece + 1);
            else return offset;
        }
        return end;
    }

    /// <summary>Sends up to there; answers how far it came: what has just left is not sent.</summary>
    private async Task<long> CopyAsync(Source source, long offset, long end, HttpContext context)
    {
        var file = source.File;
        var output = context.Response.BodyWriter;
        while (offset < end)
        {
            if (custody.FindShared(file.Content.Entry) is not { } here) return offset;
            var piece = file.PieceAt(offset);
            var slice = file.Content.Entry.SliceOf(piece);
            int sent;
            if (here[slice] == SliceState.Held)
            {
                var (first, count) = file.Content.Entry.PiecesOf(slice);
                var most = Math.Min(Math.Min(end, file.StartOf(first + count)) - offset, BlockBytes);
                var into = output.GetMemory((int)most)[..(int)most];
                sent = await source.ReadAsync(here, offset, into, context.RequestAborted);
                // It may have been withdrawn, and changed, while it was read.
                if (sent == 0 || here[slice] != SliceState.Held) return offset;
            }
            else
            {
                if (!await source.VerifyAsync(here, piece, context.RequestAborted)) return offset;
                var part = source.Verified.Span[(int)(offset - file.StartOf(piece))..];
                sent = (int)Math.Min(end - offset, part.Length);
                part[..sent].CopyTo(output.GetSpan(sent));
            }
            output.Advance(sent);
            offset += sent;
            var flushed = await output.FlushAsync(context.RequestAborted);
            if (flushed.IsCompleted) return end;
        }
        return offset;
    }

    [LoggerMessage(2901, LogLevel.Warning,
        "{Model}: no more of {File} comes now; whoever reads it was sent {Bytes} bytes")]
    private partial void LogGivenUp(string model, string file, long bytes);

    /// <summary>The file on the disk, for one reader.</summary>
    private sealed class Source(ServedFile file) : IDisposable
    {
        private (string Path, SafeFileHandle Handle)? _open;
        private (int Piece, byte[] Bytes)? _verified;

        public ServedFile File => file;

        /// <summary>The piece that was verified last.</summary>
        public ReadOnlyMemory<byte> Verified => _verified?.Bytes;

        /// <summary>Reads into part of a block; 0: the file is not what it was.</summary>
        public async ValueTask<int> ReadAsync(
            ModelCustody here, long offset, Memory<byte> into, CancellationToken cancellation)
        {
            var place = here.DiskFiles.Of(file.PieceAt(offset));
            var model = here.OnDisk();
            var path = Path.Combine(model.Root, place.Path);
            if (_open?.Path != path)
            {
                _open?.Handle.Dispose();
                _open = null;
                _open = (path, System.IO.File.OpenHandle(path, options: FileOptions.Asynchronous));
            }
            var start = offset - file.StartOf(place.FirstPiece);
            var most = (int)Math.Min(into.Length, place.Bytes - start);
            var read = await RandomAccess.ReadAsync(_open.Value.Handle, into[..most], start, cancellation);
            return here.InPlace && !IsUnchanged(here, _open.Value.Handle) ? 0 : read;
        }

        /// <summary>Reads a piece whole and compares it with its hash; false: it is not in the file yet.</summary>
        public async ValueTask<bool> VerifyAsync(ModelCustody here, int piece, CancellationToken cancellation)
        {
            if (_verified?.Piece == piece) return true;
            var metainfo = file.Content.Metainfo;
            var bytes = GC.AllocateUninitializedArray<byte>((int)metainfo.PieceBytes(piece));
            for (var done = 0; done < bytes.Length;)
            {
                var read = await ReadAsync(here, file.StartOf(piece) + done, bytes.AsMemory(done), cancellation);
                if (read == 0) return false;
                done += read;
            }
            if (!PieceCheck.IsIntact(metainfo, piece, bytes)) return false;
            _verified = (piece, bytes);
            return true;
        }

        public void Dispose() => _open?.Handle.Dispose();

        /// <summary>An owner's file may change at any time.</summary>
        private bool IsUnchanged(ModelCustody here, SafeFileHandle handle) => here.Files.Any(
            known => known.Path == file.File.Path && known == FileInPlace.Of(known.Path, FileStamp.Of(handle)));
    }
}
