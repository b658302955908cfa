namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>How grave a trouble is. Greater is graver.</summary>
public enum Gravity
{
    /// <summary>Good to know; nobody has to do anything.</summary>
    Note,
    /// <summary>The node does less than it could until its owner does something.</summary>
    Attention,
    /// <summary>Copies are in danger until its owner does something.</summary>
    Danger,
}
