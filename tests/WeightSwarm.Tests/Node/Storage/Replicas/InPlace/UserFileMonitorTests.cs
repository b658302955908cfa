using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using TempFolder = WeightSwarm.Tests.Node.State.Store.TempFolder;

namespace WeightSwarm.Tests.Node.Storage.Replicas.InPlace;

public sealed class UserFileMonitorTests : IDisposable
{
    private const string Weights = "model.safetensors";
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(30);

    private readonly TempFolder _state = new();
    private readonly TempFolder _owner = new();
    private readonly NodeStore _store;
    private readonly ReplicaWorkQueue _queue = new();
    private readonly UserFileChangeTracker _findings = new();
    private readonly LocalModelKey _key;
    private readonly UserFileMonitor _monitor;

    public UserFileMonitorTests()
    {
        _store = NodeStore.Open(_state.Root, TimeProvider.System);
        File.WriteAllText(_owner.At(Weights), "weights");
        _key = new LocalModelKey(Hash256.Compute([1]), _owner.Root);
        _store.Models.Add(
            _key, donation: null,
            [UserFileFingerprint.FromStamp(Weights, FileChangeStamp.Read(_owner.At(Weights))!.Value)]);
        _monitor = new UserFileMonitor(
            _store, _queue, _findings, new Clock(TimeProvider.System),
            NullLogger<UserFileMonitor>.Instance);
    }

    public void Dispose()
    {
        _monitor.Dispose();
        _store.Dispose();
        _state.Dispose();
        _owner.Dispose();
    }

    /// <summary>
    /// The engine reported an error, the model was withdrawn, and the owner put the file back immediately.
    /// </summary>
    [Fact]
    public async Task FileRestoredBeforeMonitorNoticed_TriggersCheck()
    {
        _findings.Set(_key, [new FileChange(Weights, "gone")]);
        await _monitor.StartAsync(default);
        Assert.Equal(new ReplicaWorkQueue.CheckUserFilesRequest(_key), await NextAsync());
    }

    [Fact]
    public async Task OnlyNewChanges_TriggerCheck()
    {
        _findings.Set(_key, []);
        await _monitor.StartAsync(default);
        File.Delete(_owner.At(Weights));
        Assert.Equal(new ReplicaWorkQueue.CheckUserFilesRequest(_key), await NextAsync());
        Assert.False(
            _findings.Matches(_key, InPlaceModelFiles.FindChanges(_owner.Root, _store.Models.Find(_key)!.Files)));
    }

    private async Task<ReplicaWorkQueue.WorkItem> NextAsync()
    {
        using var timeout = new CancellationTokenSource(_timeout);
        return (await _queue.Reader.ReadAsync(timeout.Token)).Work;
    }
}
