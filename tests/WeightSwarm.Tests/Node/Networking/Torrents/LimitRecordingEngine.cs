using System.Reflection;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Tests.Torrent;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Node.Networking.Torrents;

/// <summary>A simulated engine, and its own factory, that reports the given upload and records its limits.</summary>
public class LimitRecordingEngine : DispatchProxy, ITorrentEngineFactory
{
    private readonly Lazy<ITorrentEngine> _inner = new(() => new SimulatedTorrentEngine(new SimulatedSwarm()));

    internal UploadedPayload Uploaded { get; set; }

    internal int UploadLimit { get; private set; }

    /// <summary>Null if outsiders are refused, and 0 if they have no limit.</summary>
    internal int? OutsiderLimit { get; private set; } = 0;

    internal Action OnLimited { get; set; } = () => { };

    internal static LimitRecordingEngine Create() =>
        (LimitRecordingEngine)Create<ITorrentEngine, LimitRecordingEngine>();

    /// <inheritdoc/>
    public ITorrentEngine Create(TorrentEngineOptions options) => (ITorrentEngine)this;

    /// <inheritdoc/>
    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        switch (targetMethod!.Name)
        {
            case nameof(ITorrentEngine.GetUploaded):
                return Uploaded;
            case nameof(ITorrentEngine.GetCountersAsync):
                return Task.FromResult<IReadOnlyDictionary<string, long>>(new Dictionary<string, long>
                {
                    ["net.sent_bytes"] = Uploaded.Members + Uploaded.Outsiders,
                    ["net.recv_bytes"] = 0,
                });
            case nameof(ITorrentEngine.SetLimitsAsync):
                UploadLimit = (int)args![0]!;
                OnLimited();
                return Task.CompletedTask;
            case nameof(ITorrentEngine.LimitOutsidersAsync):
                OutsiderLimit = (int?)args![0];
                return Task.CompletedTask;
            default:
                return targetMethod.Invoke(_inner.Value, BindingFlags.DoNotWrapExceptions, null, args, null);
        }
    }
}
