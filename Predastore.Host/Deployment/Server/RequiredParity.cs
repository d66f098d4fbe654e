using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// The parity of MinIO's standard storage class. Invariant: a host that has the variable never starts with a scheme that survives
/// fewer lost disks. Pure.
/// </summary>
internal sealed class RequiredParity(SettingValues values)
{
    private readonly int _parity = values.Of(ServerSetting.Parity) ?? 0;

    /// <summary>The scheme of a new store. It still survives the loss of a host.</summary>
    /// <param name="disks">Of each host.</param>
    /// <exception cref="StartupException">There are too few.</exception>
    public ClusterLayout LayoutFor(params int[] disks)
    {
        var usual = ClusterLayout.For(disks.Length, disks.Min());
        if (_parity <= usual.Parity)
            return usual;
        int places = disks.Length * disks.Min(), most = Math.Max(usual.Parity, Math.Min(ClusterLayout.DataMax, places / 2));
        if (_parity > most)
            throw values.Wrong(ServerSetting.Parity, $"these disks allow at most EC:{most}; add disks, or lower the value");
        int data = Math.Min(ClusterLayout.DataMax, places - _parity);
        return usual with { Data = disks.Length == 1 ? data : Math.Min(data, (disks.Length - 1) * _parity), Parity = _parity };
    }

    /// <summary>The definition of a new store, with more parity if that is required.</summary>
    /// <exception cref="StartupException">It has too few disks.</exception>
    public ClusterDefinition ApplyTo(ClusterDefinition founded)
        => _parity <= founded.Parity ? founded : founded.WithChosenScheme(LayoutFor(founded.DiskCounts()));

    /// <exception cref="StartupException">The scheme of an existing store has too little parity.</exception>
    public void Require(int parity)
    {
        if (parity < _parity)
        {
            throw values.Wrong(ServerSetting.Parity, $"it asks for EC:{_parity}, but the store has EC:{parity}; start without "
                + "the variable, and raise the parity with 's3d admin erasure set' if you need it");
        }
    }
}
