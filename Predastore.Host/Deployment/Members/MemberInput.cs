using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Objects;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Plans;

namespace Predastore.Host.Deployment.Members;

/// <summary>
/// What a <see cref="LocalMember"/> needs from the input that has started it: the command line of <c>s3d server</c>, or a cluster
/// file. The defaults are those of an input that adds nothing to the definition.
/// </summary>
internal abstract class MemberInput
{
    /// <summary>The root keys that it offers to hosts which join; null if it takes them from other members.</summary>
    public virtual IReadOnlyList<AuthEntry>? Accounts => null;

    /// <summary>Changes whenever <see cref="Propose"/> may give something else.</summary>
    public virtual object? Revision => null;

    /// <summary>True while the node expects to restart before it serves.</summary>
    public virtual bool IsSettingUp => false;

    /// <summary>True if a disk of this host belongs to a cluster already, as far as a formation needs to know.</summary>
    public virtual bool HasData => false;

    /// <summary>The directories that keep a copy of the master key file.</summary>
    public virtual IEnumerable<string> KeyDirectories => [];

    /// <summary>The cluster as the node should see it now.</summary>
    public abstract ClusterMap MapOf(LocalMember member);

    /// <summary>Writes the member file.</summary>
    public abstract void Save(LocalMember member, MemberState state);

    /// <summary>The state with which the node would start after a crash; null if there is none.</summary>
    public virtual MemberState? ReadSaved(LocalMember member) => member.State;

    /// <inheritdoc cref="IMembership.OtherCas"/>
    public abstract string? OtherCas(LocalMember member, TimeProvider time);

    /// <summary>Called once for each run. It returns the jobs that only this input has.</summary>
    public abstract IEnumerable<Job> Attach(Membership membership, MemberNode node);

    /// <summary>The definition, with what the input adds before the metadata has it.</summary>
    public virtual ClusterDefinition View(ClusterDefinition definition) => definition;

    /// <summary>Adds what needs no quorum.</summary>
    public virtual ClusterDefinition Announce(ClusterDefinition definition) => definition;

    /// <summary>Puts back what another copy of the definition has lost of this host's own entry.</summary>
    public virtual ClusterDefinition Confirm(ClusterDefinition definition, uint node) => definition;

    /// <summary>Adds what the metadata must agree to.</summary>
    public virtual ClusterDefinition Propose(ClusterDefinition definition, ClusterView cluster) => definition;

    /// <summary>True if a definition with another ID is that of this node's cluster, so that the member adopts it.</summary>
    public virtual bool Describes(ClusterDefinition definition) => false;

    /// <summary>The secrets that come with an adopted definition; null to keep the present ones.</summary>
    public virtual ClusterSecrets? SecretsOf(ClusterDefinition adopted) => null;

    /// <summary>The first definition to store.</summary>
    public virtual Task<ClusterDefinition> ImportAsync(
        ClusterDefinition provisional, IObjectStore store, CancellationToken cancel)
        => Task.FromResult(provisional);

    /// <summary>False if the entry with this node's number is that of another host.</summary>
    public virtual bool Owns(ClusterMember entry) => true;

    /// <summary>True to reach a member on its data port, because its membership port may be closed.</summary>
    public virtual bool UsesDataPortFor(ClusterMember other) => false;

    /// <summary>Notes that a node has told this one where it runs, or is gone. True if that changes the view.</summary>
    public virtual bool Hear(uint node, bool isHeard) => false;

    /// <summary>The address that this host has got since its start; null if it has the same.</summary>
    public virtual Task<string?> FindNewAddressAsync(LocalMember member, CancellationToken cancel)
        => Task.FromResult<string?>(null);

    /// <summary>What a restart would apply of the input; null for nothing.</summary>
    public virtual string? RestartReason(LocalMember member, MemberRun run) => null;

    public virtual IEnumerable<string> Warnings(LocalMember member) => [];
}
