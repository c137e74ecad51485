commands:
  - write /1/0/3 60
  - write /33000/0/2 ${POST_OPERATIONS_WRITE_33000_0_2_SECRET1}
