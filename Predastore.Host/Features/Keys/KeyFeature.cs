using System.Security.Cryptography;
using Predastore.Actors.Hosting;
using Predastore.Actors.Problems;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Identity.Vault;
using Predastore.Http.Requests;
using Predastore.Http.Server;
using Predastore.Shards.Transport;

namespace Predastore.Host.Features.Keys;

/// <summary>The master keys, and the keys for SSE-KMS in Vault.</summary>
internal sealed class KeyFeature(NodeContext context) : NodeFeature
{
    private readonly MasterKeyWatch _watch = new(
        context.Plan.Self.MasterKeyFiles, context.Node.Masters.Keys, context.Log, context.Plan.IsDevelopment);

    private volatile S3Endpoint? _gateway;

    public override IEnumerable<Problem> Problems()
        => ProblemKinds.KeyMissing.OfThisNode(_watch.Warnings())
            .Concat(ProblemKinds.VaultFails.OfThisNode([_gateway?.VaultTrouble]));

    public override S3EndpointOptions Configure(S3EndpointOptions gateway) => gateway with
    {
        Vault = context.Plan.Settings.Has(NodeSetting.Vault) ? VaultOf(context.Plan.Settings) : null,
        ImplicitKmsKey = context.Plan.Self.KmsKey,
    };

    public override IEnumerable<AdminAction> Actions(Gate gate)
        => context.WithNames(new MasterKeyAdmin(context.Node, context.Membership).Actions());

    public override IEnumerable<Job> Jobs(S3Endpoint gateway)
    {
        _gateway = gateway;
        return [_watch.Job];
    }

    private static VaultSettings VaultOf(SettingValues vault)
    {
        try
        {
            return new VaultSettings(
                vault.Of(NodeSetting.VaultAddress), vault.Of(NodeSetting.VaultMount), vault.Of(NodeSetting.VaultTokenFile)!,
                vault.Of(NodeSetting.VaultCa) is { } ca ? [.. PemText.Certificates(PemText.Read(ca), ca)] : null,
                vault.Of(NodeSetting.VaultNamespace));
        }
        catch (Exception error)
            when (error is IOException or UnauthorizedAccessException or CryptographicException or InvalidDataException)
        {
            throw new StartupException($"cannot read the CA of Vault: {error.Message}; correct [vault] ca");
        }
    }
}
