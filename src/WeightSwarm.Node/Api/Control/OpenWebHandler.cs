using WeightSwarm.Node.Api.Http;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>open</c>, which lets a user of the control socket control the daemon from a browser.</summary>
internal sealed class OpenWebHandler(OwnerAuthenticator pass, LocalWebPort port)
{
    public Task<OpenWebReply> OpenAsync() =>
        Task.FromResult(new OpenWebReply { Address = pass.CreateLink(), Port = (uint)port.Number });
}
