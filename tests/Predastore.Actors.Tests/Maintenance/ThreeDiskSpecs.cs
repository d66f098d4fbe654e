namespace Predastore.Actors.Tests.Maintenance;

/// <summary>Each test gets three disks with the scheme 2+1.</summary>
public abstract class ThreeDiskSpecs : IAsyncLifetime
{
    private protected MaintenanceFixture Fixture { get; } = new(2, 1, 3);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Fixture.DisposeAsync();
}
