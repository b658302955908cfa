using System.Net;
using System.Net.Sockets;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// Keeps the kernel from giving a stopped daemon's TCP ports to other tests. The sockets never listen, so connections
/// are still refused, and a server that asks for such a port with SO_REUSEADDR, as .NET does, still gets it.
/// </summary>
internal sealed class PortReservations : IDisposable
{
    private readonly List<Socket> _sockets = [];

    /// <summary>Reserves ports until disposal. Ignores 0, and ports that are in use.</summary>
    public void Add(params IEnumerable<int> ports)
    {
        foreach (var port in ports.Where(port => port != 0))
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            _sockets.Add(socket);
            try
            {
                socket.Bind(new IPEndPoint(IPAddress.Any, port));
            }
            catch (SocketException)
            {
                // The daemon had this port in its own network namespace.
            }
        }
    }

    public void Dispose() => _sockets.ForEach(socket => socket.Dispose());
}
