using WeightSwarm.Cli.Connection;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>Has the daemon compare local models with the catalogue and, where necessary, with Hugging Face.</summary>
internal static class LocalModelSurvey
{
    public static bool MayAskHub(CliSession session) =>
        session.CallerEnvironment("HF_HUB_OFFLINE")?.ToUpperInvariant() is not ("1" or "ON" or "YES" or "TRUE");

    public static SurveyRequest CreateRequest(CliSession session, IEnumerable<FoundModelInfo> models)
    {
        var hub = ReadHubEnvironment(session);
        return new SurveyRequest { Models = { models }, Endpoint = hub.Endpoint, Proxy = hub.Proxy };
    }

    public static HubEnvironment ReadHubEnvironment(CliSession session)
    {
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
        found.CheckName = MayAskHub(session);
        var survey = await daemon.Client.SurveyAsync(CreateRequest(session, [found]), daemon.Streaming());
        return survey.Models[0].NameConfirmed;
    }
}
