using WeightSwarm.Node.Api.Http;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>open</c>, which lets a user of the control socket control the daemon from a browser.</summary>
internal sealed class OpenDashboardHandler(DashboardAuthenticator pass, LocalHttpPort port)
{
    public Task<OpenWebReply> OpenAsync() =>
        Task.FromResult(new OpenWebReply { Address = pass.CreateLink(), Port = (uint)port.Number });
}
