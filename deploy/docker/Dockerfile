# The context is what build-image gathered: the program, the shared libraries it names, the public CAs, and busybox for tasks.
FROM scratch
COPY root/ /
ENV PATH=/bin
ENTRYPOINT ["/bin/drover"]
