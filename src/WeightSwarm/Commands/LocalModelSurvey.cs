using WeightSwarm.Cli.Connection;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>Has the daemon compare local models with the catalogue and, where necessary, with Hugging Face.</summary>
internal static class LocalModelSurvey
{
    public static bool MayAskHub(CliSession session) =>
        session.CallerEnvironment("HF_HUB_OFFLINE")?.ToUpperInvariant() is not ("1" or "ON" or "YES" or "TRUE");

    /// <summary>Returns how the user's tools reach Hugging Face; null if they are told to stay offline.</summary>
    public static HubEnvironment? ReadHubEnvironment(CliSession session)
    {
        if (!MayAskHub(session)) return null;
        var proxy = ProxyEnvironmentVariables.FromEnvironment(session.CallerEnvironment);
        return new HubEnvironment
        {
            Endpoint = session.CallerEnvironment("HF_ENDPOINT") ?? "",
            Proxy = new ProxyEnvironment { Https = proxy.Https, Http = proxy.Http, NoProxy = proxy.NoProxy },
        };
    }

    /// <summary>Whether the catalogue or Hugging Face confirms a name that was guessed from a model's path.</summary>
    public static async Task<bool> IsNameKnownAsync(DaemonConnection daemon, CliSession session, PreviewInfo model)
    {
        var found = new FoundModelInfo { Name = model.Name, Revision = model.Revision, Path = model.Path };
        (found.Named, found.CheckName) = (true, true);
        var request = new SurveyRequest { Models = { found }, Hub = ReadHubEnvironment(session) };
        var survey = await daemon.Client.SurveyAsync(request, daemon.Streaming());
        return survey.Models[0].NameConfirmed;
    }
}
