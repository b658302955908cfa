using System.Buffers;
using System.Net.Sockets;
using System.Security.Authentication;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>Copies bytes both ways between two streams, with one small buffer for each direction.</summary>
internal static class StreamSplice
{
    private const int BufferBytes = 32 * 1024;

    // Gossip and BitTorrent both send keep-alives every minute or two.
    private static readonly TimeSpan _idleTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Whether an exception is a normal way for a tunnel to fail or end. Any other is a bug.</summary>
    public static bool IsDisconnect(Exception error) =>
        error is IOException or SocketException or AuthenticationException or InvalidDataException
            or OperationCanceledException or ObjectDisposedException;

    /// <summary>
    /// Runs until either stream ends or fails, nothing moves for five minutes, or it is cancelled. Throws for none of
    /// these. <paramref name="beforeWrite"/> gets the size of each chunk and may delay it.
    /// </summary>
    public static async Task RunAsync(
        Stream one, Stream other, Func<int, CancellationToken, Task>? beforeWrite, CancellationToken cancellation)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        end.CancelAfter(_idleTimeout);
        await Task.WhenAll(CopyAsync(one, other, beforeWrite, end), CopyAsync(other, one, beforeWrite, end));
    }

    private static async Task CopyAsync(
        Stream from, Stream to, Func<int, CancellationToken, Task>? beforeWrite, CancellationTokenSource end)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            while (await from.ReadAsync(buffer.AsMemory(0, BufferBytes), end.Token) is var count and > 0)
            {
                if (beforeWrite is not null) await beforeWrite(count, end.Token);
                await to.WriteAsync(buffer.AsMemory(0, count), end.Token);
                end.CancelAfter(_idleTimeout);
            }
        }
        catch (Exception e) when (IsDisconnect(e))
        {
            // Either side may disconnect at any time.
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
            await end.CancelAsync();
        }
    }
}
