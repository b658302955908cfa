namespace WeightSwarm.Node.State.Settings;

/// <summary>A service whose settings can fail to take effect, which <c>config</c> then reports.</summary>
public interface ISettingsListener
{
    /// <summary>Applies the current settings. A failure is reported by <see cref="ListProblems"/>.</summary>
    Task ApplySettingsAsync();

    /// <summary>Lists the settings that are not in effect, by name, with the reason.</summary>
    IEnumerable<(string Setting, string Problem)> ListProblems();
}
