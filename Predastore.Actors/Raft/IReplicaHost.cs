namespace Predastore.Actors.Raft;

/// <summary>The journal and the threads of a <see cref="ReplicaLoop"/>. An actor provides them in a node, and a virtual clock in the simulation.</summary>
internal interface IReplicaHost
{
    /// <summary>
    /// Appends an event behind all earlier ones. Once it is durable, the host calls back on the loop's thread. If the write fails, the host stops the loop.
    /// </summary>
    void Persist(JournalEvent saved, Action durable);

    /// <summary>Deletes all events before the one whose callback is running.</summary>
    void DeleteEarlierEvents();

    /// <summary>Gives a message to <see cref="ReplicaLoop.Receive"/>, behind those that wait now. Thread-safe.</summary>
    void Post(object message);

    /// <summary>As <see cref="Post"/>, for a message from outside the loop. The host may let the loop take it at once, on this thread.</summary>
    void Offer(object message) => Post(message);

    /// <summary>Runs work that must not hold up the loop.</summary>
    void RunAside(Func<Task> work);

    /// <summary>Runs work of the <see cref="LogApplier"/> behind all earlier work of its stage. Prefetches have no order.</summary>
    void RunStage(ApplyStage stage, Action work);
}
