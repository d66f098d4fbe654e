namespace Predastore.Host.Deployment.Definition;

/// <summary>The ports on which a member listens for the other ones.</summary>
internal sealed record PeerPorts(int Control, int Membership, int Data)
{
    public const int DefaultControl = 6660, DefaultData = 9991;

    public static readonly PeerPorts Default = Of(DefaultControl, DefaultData);

    /// <summary>The membership port follows the control port.</summary>
    public static PeerPorts Of(int control, int data) => new(control, control + 1, data);

    /// <summary>A definition omits the default ports.</summary>
    public PeerPorts? UnlessDefault() => this == Default ? null : this;
}
