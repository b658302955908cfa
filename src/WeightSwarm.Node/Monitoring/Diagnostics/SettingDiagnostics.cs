using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports a configuration that the daemon rejected on its last reload, or that exposes a secret.</summary>
public sealed class SettingDiagnostics(LiveSettings settings) : IDiagnosticSource
{
    /// <summary>
    /// Summarises all configuration errors in one diagnostic, or none if there are no errors.
    /// <paramref name="outcome"/> is the consequence, as a clause that follows "so".
    /// </summary>
    public static IEnumerable<Diagnostic> FromFaults(IReadOnlyList<SettingError> faults, string outcome)
    {
        if (faults.Count == 0) yield break;
        var more = faults.Count == 1 ? "" : FormattableString.Invariant($", and {faults.Count - 1} more");
        yield return new Diagnostic(
            DiagnosticKinds.ConfigurationRefused, "", $"The configuration has errors, so {outcome}: {faults[0]}{more}",
            "List all errors with `weightswarm config check`, and correct them");
    }

    IEnumerable<Diagnostic> IDiagnosticSource.Check(DiagnosticSnapshot? snapshot) =>
        FromFaults(settings.ReloadErrors, "the daemon is still using the previous settings")
            .Select(found => found with
            {
                Remedies = found.Remedies.Or(RemedyAction.ReloadSettings.Suggest(
                    command => $"Then run {command}", "Once the errors are corrected")),
            })
            .Concat(settings.Latest.Values.Where(value => value.Place.Source == SettingSource.File && value.IsSecret)
                .DistinctBy(secret => secret.Place.Name).SelectMany(CheckSecret));

    private static IEnumerable<Diagnostic> CheckSecret(SettingValue secret)
    {
        if (LinuxFileSyscalls.RealPath(secret.Place.Name) is not { } file
            || !SecretFiles.IsOpen(file)
            || !SymlinkPathResolver.ListParents(file).All(at => SecretFiles.IsOpen(at, UnixFileMode.OtherExecute)))
            yield break;
        var (quoted, group) = (ShellQuoting.Quote(file), FileOwner.CurrentGroupId);
        var remedy = FileOwner.GetUserId(file) == FileOwner.CurrentUserId
            ? $"`{ContainerEnvironment.Sudo}chmod o= {quoted}`"
            : ContainerEnvironment.IsCurrent ? $"on the host, give the file group {group} and mode 640"
            : $"`sudo chgrp {group} {quoted} && sudo chmod g=r,o= {quoted}`";
        yield return new Diagnostic(
            DiagnosticKinds.SecretsReadable, file,
            $"Every user of this machine can read {secret.Setting.Name} in {file}", $"Restrict access: {remedy}");
    }
}
