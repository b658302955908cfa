using WeightSwarm.V1;

namespace WeightSwarm.Control.Settings;

/// <summary>Carries out <c>config reload</c>.</summary>
public interface ISettingsReloader
{
    /// <summary>Reads the configuration again, and applies it unless the reply lists faults.</summary>
    Task<SettingsReply> ReloadAsync(CancellationToken cancellation);
}
