using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Finding;

/// <summary>Decides whether the owner lets anyone find this node's models by name. Thread-safe.</summary>
public sealed class FindableSetting : IDiagnosticSource
{
    private readonly LiveSettings _settings;
    private readonly SwarmHandle _swarm;
    private readonly bool _isOnByDefault, _isLoopbackOnly;

    /// <summary>Records that a node is new, on its first start.</summary>
    public FindableSetting(
        LiveSettings settings, SwarmHandle swarm, NodeKey key, NodeStore store, DaemonOptions options)
    {
        (_settings, _swarm, _isLoopbackOnly) = (settings, swarm, options.IsLoopbackOnly);
        _isOnByDefault = key.TakesNewDefault(store.Values.FindableNode);
    }

    /// <summary>Always false in a private network, and until the network's rules are known.</summary>
    public bool IsOn => IsAllowed && !_swarm.IsPrivate;

    /// <summary>Whether the node is findable provided that its network is public.</summary>
    public bool IsAllowed => !_isLoopbackOnly && (Chosen ?? _isOnByDefault);

    private bool? Chosen => _settings.Latest.GetAll<bool>(SettingTable.Findable) is [var value] ? value : null;

    IEnumerable<Diagnostic> IDiagnosticSource.Check(DiagnosticSnapshot? snapshot)
    {
        if (_isOnByDefault || Chosen is not null || _isLoopbackOnly || _swarm.IsPrivate) yield break;
        yield return new Diagnostic(
            DiagnosticKinds.NotFindable, "",
            "People whose model has vanished cannot find it on this node by name. That would also tell anyone who " +
            "asks for a name that this address has the model",
            $"To be findable, {SettingRemedy.SuggestValue(_settings.Latest, SettingTable.Findable, "true")}; " +
            "false dismisses this note");
    }
}
