using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Reading;

/// <summary>
/// Supplies verified pieces of models: from this node's disks if it has them, and otherwise from other nodes. It
/// stores nothing. Its reads of one model share a <see cref="PieceBuffer"/>, which closes 30 seconds after the last of
/// them, or with the reader. Thread-safe.
/// </summary>
public sealed class ModelReader : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly List<(Hash256 Model, PieceBuffer Buffer, Task Running)> _buffers = [];
    private readonly ModelReaderFactory _services;
    private readonly bool _usesOrigin;

    internal ModelReader(ModelReaderFactory services, bool usesOrigin) =>
        (_services, _usesOrigin) = (services, usesOrigin);

    /// <summary>Payload bytes received for the open buffers, including data that was discarded.</summary>
    public long FetchedBytes
    {
        get
        {
            lock (_lock) return _buffers.Sum(open => open.Buffer.FetchedBytes);
        }
    }

    /// <summary>Starts a read of pieces, given in ascending order. Nothing is read until one is requested.</summary>
    public PieceRead Open(
        ModelContent content, IReadOnlyList<int> pieces, ReadOptions options, CancellationToken cancellation) =>
        new(this, content, pieces, options, _services.Disks.Open(content), _services.Clock, cancellation);

    /// <summary>Ends the downloads and removes their files.</summary>
    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        Task[] running;
        lock (_lock) running = [.. _buffers.Select(open => open.Running)];
        await Task.WhenAll(running);
    }

    /// <summary>Adds a read to the model's buffer, which is started if necessary.</summary>
    internal PieceBuffer Join(ModelContent content, PieceDownloadWindow window)
    {
        lock (_lock)
        {
            _buffers.RemoveAll(open => open.Running.IsCompleted);
            foreach (var open in _buffers.Where(open => open.Model == content.Entry.ModelId))
                if (open.Buffer.TryJoin(window)) return open.Buffer;
            // An idle buffer must not keep the new one waiting for an engine.
            if (_buffers.Count >= FileDescriptorBudget.Current.Restores)
                _buffers.ForEach(open => open.Buffer.CloseIfIdle(forMs: 0));
            var buffer = _services.CreateBuffer(content.ForFirstCommit());
            buffer.TryJoin(window);
            var running = Task.Run(() => buffer.RunAsync(_services.Members, _usesOrigin, _closing.Token));
            _buffers.Add((content.Entry.ModelId, buffer, running));
            return buffer;
        }
    }
}
