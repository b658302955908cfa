namespace WeightSwarm.Node.Platform.Runtime;

/// <summary>Where the local web listens on 127.0.0.1, for those who name its address and need not know what answers
/// there.</summary>
internal sealed class LocalWebPort
{
    /// <summary>Its TCP port; 0 before it listens.</summary>
    public int Number { get; set; }
}
