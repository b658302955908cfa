using WeightSwarm.Core.Replication.Transfers;

namespace WeightSwarm.Tests.Core.Replication.Transfers;

public sealed class UploadPacerTests
{
    [Theory]
    [InlineData(125_000, 20, 1)]
    [InlineData(1_000_000, 0, 1)]
    [InlineData(2_500_000, 80, 1)]
    [InlineData(2_500_000, 80, 8)]
    [InlineData(1_000_000, 20, 30)]
    [InlineData(100_000_000, 200, 2)]
    public void IdleLine_IsFilled_AndItsQueueStaysShort(long capacity, int rttMs, int connections)
    {
        var line = new Line(capacity, rttMs);
        for (var i = 0; i < connections; i++)
        {
            line.Connect();
            line.Run(3);
        }
        line.Run(20);

        var (rate, maxQueueMs) = line.Run(60);

        Assert.InRange(rate, capacity * 0.9, capacity * 1.01);
        Assert.InRange(maxQueueMs, 0, 110);
    }

    [Fact]
    public void OwnersQueue_SlowsTheUploadWithoutStoppingIt_AndTheRateRecovers()
    {
        var line = new Line(2_500_000, 40);
        line.Connect();
        line.Run(10);

        line.ForeignDelayMs = 300;
        line.Run(5);
        Assert.InRange(line.Run(20).Rate, 10_000, 100_000);

        line.ForeignDelayMs = 0;
        line.Run(20);
        Assert.InRange(line.Run(20).Rate, 2_250_000, 2_525_000);
    }

    [Fact]
    public void Connection_TakesOverTheLineWithinSeconds_WhenFortyOthersStop()
    {
        var line = new Line(5_000_000, 20);
        for (var i = 0; i < 41; i++)
        {
            line.Connect();
            line.Run(1);
        }
        line.Run(10);

        line.KeepOnlyTheLast();
        line.Run(5);
        var (rate, maxQueueMs) = line.Run(3);

        Assert.InRange(rate, 4_500_000, 5_050_000);
        Assert.InRange(maxQueueMs, 0, 110);
    }

    [Fact]
    public void ConnectionThatLossKeepsSlow_IsNotLimited()
    {
        var pacer = new UploadPacer();

        for (long ms = 0; ms < 60_000; ms += UploadPacer.IntervalMs)
            Assert.Null(pacer.Update(new TcpSample(ms * 300, ms * 1000, 85_000, 80_000, HasBacklog: true), 1, ms));
    }

    [Fact]
    public void SmallMessages_AreNeitherLimitedNorPolledOften_EvenBehindAQueue()
    {
        var pacer = new UploadPacer();

        for (long ms = 0; ms < 60_000; ms += 1000)
        {
            Assert.Null(pacer.Update(new TcpSample(ms, ms * 500, 500_000, 20_000, HasBacklog: false), 0, ms));
            Assert.False(pacer.IsActive);
        }
    }

    [Fact]
    public void Limit_EndsWhenTheConnectionRests()
    {
        var pacer = new UploadPacer();
        var sample = new TcpSample(1_000_000, 1_000_000, 500_000, 20_000, HasBacklog: false);

        Assert.InRange(pacer.Update(sample, 1, 1_000)!.Value, 500_000, 600_000);
        Assert.NotNull(pacer.Update(sample, 1, 5_000));
        Assert.Null(pacer.Update(sample, 1, 12_000));
    }

    /// <summary>A fluid model of an uplink with a deep queue. Senders see each effect a round trip later.</summary>
    private sealed class Line(long capacity, int rttMs)
    {
        private const int StepMs = 10, MaxQueueMs = 600;

        private readonly List<Connection> _connections = [];
        private readonly UploadUsage _usage = new();
        private double _queueMs;
        private long _nowMs, _newBytes;

        public int ForeignDelayMs { get; set; }

        public void Connect() => _connections.Add(
            new Connection(UploadPacer.CreateBeside([.. _connections.Select(other => other.Pacer)], _nowMs)));

        public void KeepOnlyTheLast() => _connections.RemoveRange(0, _connections.Count - 1);

        public (double Rate, double MaxQueueMs) Run(int seconds)
        {
            var (before, maxQueueMs) = (_connections.Sum(connection => connection.Delivered), 0.0);
            for (var endMs = _nowMs + seconds * 1000; _nowMs < endMs; _nowMs += StepMs)
            {
                var load = _connections.Sum(GetRate) / capacity;
                var usage = Math.Min(1, load + _queueMs / StepMs);
                _queueMs = Math.Clamp(_queueMs + (load - 1) * StepMs, 0, MaxQueueMs);
                maxQueueMs = Math.Max(maxQueueMs, _queueMs);
                foreach (var connection in _connections)
                    Step(connection, GetRate(connection) / load * usage * StepMs / 1000);
                if (_nowMs % UploadPacer.IntervalMs != 0) continue;
                _usage.Update(_newBytes, _nowMs);
                _newBytes = 0;
            }
            return ((_connections.Sum(connection => connection.Delivered) - before) / seconds, maxQueueMs);
        }

        // Without a limit, TCP fills the queue.
        private double GetRate(Connection connection) => connection.Limit ?? capacity * 1.5;

        private void Step(Connection connection, double bytes)
        {
            connection.Delivered += bytes;
            connection.Acks.Enqueue((connection.Delivered, (long)((rttMs + _queueMs + ForeignDelayMs) * 1000)));
            if (connection.Acks.Count <= rttMs / StepMs) return;
            var (delivered, rttUs) = connection.Acks.Dequeue();
            connection.BusyUs += StepMs * 1000;
            connection.MinRttUs = Math.Min(connection.MinRttUs, rttUs);
            if (_nowMs % UploadPacer.IntervalMs != 0) return;
            var sample = new TcpSample((long)delivered, connection.BusyUs, rttUs, connection.MinRttUs, true);
            _newBytes += connection.Pacer.CountNewBytes(sample);
            connection.Limit = connection.Pacer.Update(sample, _connections.Count, _nowMs, _usage.IsBelowHalf);
        }
    }

    private sealed class Connection(UploadPacer pacer)
    {
        public UploadPacer Pacer => pacer;
        public Queue<(double Delivered, long RttUs)> Acks { get; } = new();
        public double Delivered { get; set; }
        public long BusyUs { get; set; }
        public long MinRttUs { get; set; } = long.MaxValue;
        public long? Limit { get; set; }
    }
}
