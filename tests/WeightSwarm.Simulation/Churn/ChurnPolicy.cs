namespace WeightSwarm.Simulation.Churn;

/// <summary>A replication policy: decides which nodes keep which replicas.</summary>
internal abstract class ChurnPolicy(ChurnWorld world)
{
    protected ChurnWorld World { get; } = world;
    protected int Target => World.Setting.Policy.Copies;

    public abstract string Name { get; }

    /// <summary>Size of each step of a fetch, in percent.</summary>
    public virtual int StepPercent => 10;

    /// <summary>Returns how long an offline node's replicas still count.</summary>
    public virtual long GetGraceMs(ChurnNode node) => World.Timings.GraceMs;

    /// <summary>Places the initial replicas.</summary>
    public virtual void Fill() => ChurnPlacement.FillByGroup(World);

    /// <summary>Called once a day.</summary>
    public virtual void OnDay()
    {
    }

    /// <summary>Called when a slice's replica count may have changed.</summary>
    public abstract void OnSliceChanged(int slice);

    /// <summary>Called when a node comes online and its records are known.</summary>
    public virtual void OnNodeOnline(ChurnNode node, bool isNew)
    {
    }

    /// <summary>Called when a node is noticed to be offline.</summary>
    public virtual void OnNodeOffline(ChurnNode node)
    {
    }

    /// <summary>Whether a fetch should continue.</summary>
    public virtual bool IsStillWanted(Transfer transfer) => true;

    /// <summary>Called when a fetch succeeds or fails while the fetching node is running.</summary>
    public virtual void OnFetchEnded(Transfer transfer)
    {
    }

    /// <summary>Called when the circuit breaker opens or closes.</summary>
    public virtual void OnCircuitBreakerChanged()
    {
    }

    /// <summary>Handles an event that the policy scheduled.</summary>
    public virtual void OnEvent(ScheduledEvent scheduled)
    {
    }
}
