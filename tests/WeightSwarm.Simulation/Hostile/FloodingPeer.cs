using Google.Protobuf;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.World;
using WeightSwarm.V1;

namespace WeightSwarm.Simulation.Hostile;

/// <summary>
/// A non-member that dials one node, handshakes and sends generated frames at a given maximum rate. It reconnects
/// immediately when dropped.
/// </summary>
internal sealed class FloodingPeer : IHostile
{
    private const long StepMs = 10;

    private readonly SimWorld _world;
    private readonly int _number, _victim, _bytesPerStep;
    private readonly Func<Frame> _next;
    private SessionId? _session;
    private bool _dialling, _stopped;

    /// <param name="world">The simulated world.</param>
    /// <param name="number">The node whose address and key it uses.</param>
    /// <param name="victim">The node to dial.</param>
    /// <param name="bytesPerSecond">Maximum send rate.</param>
    /// <param name="next">Generates the next frame.</param>
    public FloodingPeer(SimWorld world, int number, int victim, int bytesPerSecond, Func<Frame> next)
    {
        (_world, _number, _victim, _next) = (world, number, victim, next);
        _bytesPerStep = (int)(bytesPerSecond * StepMs / 1000);
        world.Nodes[number].Hostile = this;
        Step();
    }

    /// <summary>Bytes sent so far.</summary>
    public long SentBytes { get; private set; }

    public void Stop() => _stopped = true;

    public void OnConnectionEvent(CoreInput input)
    {
        switch (input)
        {
            case CoreInput.SessionOpened opened:
                (_session, _dialling) = (opened.Session, false);
                _world.Net.Send(_number, opened.Session, new Frame
                {
                    Hello = new Hello
                    {
                        NetworkId = ByteString.CopyFrom(_world.Network.Hash.ToArray()),
                        Protocol = 1,
                        KeepsCommits = true,
                    },
                });
                break;
            case CoreInput.SessionClosed: _session = null; break;
            case CoreInput.DialFailed: _dialling = false; break;
        }
    }

    public void OnFrame(SessionId session, Frame frame)
    {
        if (frame.KindCase == Frame.KindOneofCase.Close) _session = null;
    }

    private void Step()
    {
        if (_stopped) return;
        if (_session is null && !_dialling)
        {
            _dialling = true;
            _world.Net.Dial(_number, _world.Net.GetAddress(_victim), null);
        }
        for (var left = _bytesPerStep; _session is { } open && left > 0;)
        {
            var frame = _next();
            _world.Net.Send(_number, open, frame);
            var size = frame.CalculateSize();
            (left, SentBytes) = (left - size, SentBytes + size);
        }
        _world.In(StepMs, Step);
    }
}
