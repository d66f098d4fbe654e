namespace Predastore.Host.Plans;

/// <summary>What the operator is told while nobody could open a backup.</summary>
internal static class KeyAdvice
{
    public const string NotSaved = $"the master key is not saved elsewhere, and no backup can be restored without it: {Save}";

    public const string NoBackup = "nobody could restore a backup after the loss of this store, because its master key is not "
        + $"saved elsewhere: {Save}, or set a recovery passphrase with 's3d admin master-key passphrase'";

    private const string Save =
        "run 's3d admin master-key export' on a host, or 's3d admin master-key confirm-saved' with a copy";
}
