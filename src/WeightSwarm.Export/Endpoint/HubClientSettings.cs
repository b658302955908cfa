using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Export.Endpoint;

/// <summary>The environment variables with which <c>huggingface_hub</c> loads from an endpoint or a gateway.</summary>
public static class HubClientSettings
{
    /// <summary>Stops the client from sending the user's Hugging Face token.</summary>
    public const string WithholdToken = "HF_HUB_DISABLE_IMPLICIT_TOKEN=1";

    /// <summary>
    /// A client that has cached a file list from Hugging Face uses Xet for its files, whatever the endpoint. No
    /// response makes it fall back to HTTP.
    /// </summary>
    internal const string DisableXet = "HF_HUB_DISABLE_XET=1";

    /// <summary>Returns the settings for a server's URL, as shell assignments.</summary>
    public static string[] List(string url) => [$"HF_ENDPOINT={ShellQuoting.Quote(url)}", WithholdToken, DisableXet];
}
